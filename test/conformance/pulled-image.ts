/**
 * The image that upstream's test of image volumes wants pulled, though it may be there, as an OCI layout in a tar archive: a
 * registry beside the rack has it, since no other need be in reach.
 *
 *   node test/conformance/pulled-image.ts | tar -x -C <folder>
 */
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { ociArchive } from '../../src/images/oci-archive.ts';

process.stdout.write(
  ociArchive([
    {
      name: 'registry.k8s.io/e2e-test-images/kitten:1.8',
      architecture: debianArchitecture(process.arch),
      layer: [
        { name: 'data.json', kind: 'file', content: Buffer.from('{"image": "kitten.jpg"}') },
        { name: 'etc', kind: 'folder' },
        { name: 'etc/os-release', kind: 'file', content: Buffer.from('NAME="Alpine Linux"\n') },
      ],
    },
  ]),
);
