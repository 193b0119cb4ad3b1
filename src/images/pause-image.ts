import type { Image } from './oci-archive.ts';
import { pauseProgram } from './pause-program.ts';

/** The sandbox image, by the name that containerd's configuration has for it. */
export const PAUSE_IMAGE = 'registry.k8s.io/pause:3.10';

/** The image of the pods' first container, for boards that reach no registry. */
export function pauseImage(architecture: 'amd64' | 'arm64'): Image {
  return {
    name: PAUSE_IMAGE,
    architecture,
    layer: [{ name: 'pause', kind: 'file', mode: 0o755, content: pauseProgram(architecture) }],
    entrypoint: ['/pause'],
  };
}
