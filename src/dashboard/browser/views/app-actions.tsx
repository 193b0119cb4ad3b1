import { useState } from 'preact/hooks';
import type { App } from '../../../shelf/status/apps.ts';
import { call, sentenceOf } from '../data/api.ts';
import { useMay } from '../data/hooks.ts';
import { Failure } from './parts.tsx';
import { counted } from './words.ts';

const RESTARTS = ['Deployment', 'StatefulSet', 'DaemonSet'];
const SCALES = ['Deployment', 'StatefulSet'];

/** Restart and scale, as `kubectl rollout restart` and `kubectl scale` do them. */
export function AppActions({ app }: { app: App }) {
  const { namespace, name, kind } = app;
  const plural = `${kind.toLowerCase()}s`;
  const where = { group: 'apps', namespace, name };
  const mayRestart = useMay('patch', plural, where) && RESTARTS.includes(kind);
  const mayScale = useMay('patch', `${plural}/scale`, where) && SCALES.includes(kind);
  const [failure, setFailure] = useState('');
  const patch = (subresource: string, spec: object): void => {
    const path = `/apis/apps/v1/namespaces/${namespace}/${plural}/${name}${subresource}`;
    void call(path, { method: 'PATCH', body: { spec } })
      .then(() => '', sentenceOf)
      .then(setFailure);
  };
  const restart = (): void => {
    const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
    if (confirm(`Restart ${name}?`)) patch('', { template: { metadata: { annotations } } });
  };
  const scale = (replicas: number): void => {
    if (replicas > 0 || confirm(`Stop ${name}?`)) patch('/scale', { replicas });
  };
  const wanted = app.wanted ?? 0;
  if (app.workload === undefined) return null;
  return (
    <div class="row">
      {mayScale && (
        <div class="stepper" role="group" aria-label="Scale">
          <button aria-label="One replica fewer" disabled={wanted === 0} onClick={() => scale(wanted - 1)}>
            −
          </button>
          <output>{counted(wanted, 'replica')}</output>
          <button aria-label="One replica more" onClick={() => scale(wanted + 1)}>
            +
          </button>
        </div>
      )}
      {mayRestart && <button onClick={restart}>Restart</button>}
      <Failure text={failure} />
    </div>
  );
}
