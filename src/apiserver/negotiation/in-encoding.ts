import { definitionOf } from '../../api/kinds/definition-name.ts';
import { splitApiVersion } from '../../api/kinds/kind-table.ts';
import { envelope } from '../../api/protobuf/encode-object.ts';
import { builtInEncoder } from '../../api/schema/load.ts';
import { StatusError } from '../../api/status.ts';
import { formatYaml, sortedKeys } from '../../api/yaml.ts';
import type { AnswerBody } from '../answer-body.ts';
import type { ResponseFormat } from './response-format.ts';

type Fields = Readonly<Record<string, unknown>>;

const STATUS = 'io.k8s.apimachinery.pkg.apis.meta.v1.Status';

/** JSON text in the encoding that was asked for. @throws StatusError NotAcceptable */
export function inEncoding(text: string | readonly string[], { encoding, isPretty }: ResponseFormat): AnswerBody {
  if (encoding === 'json' && !isPretty) return text;
  const json = typeof text === 'string' ? text : text.join('');
  if (encoding === 'yaml') return formatYaml(sortedKeys(JSON.parse(json)));
  if (encoding === 'protobuf') return inProtobuf(JSON.parse(json) as Fields);
  return `${JSON.stringify(JSON.parse(json), null, 2)}\n`;
}

function inProtobuf(object: Fields): Buffer {
  const { apiVersion, kind } = object;
  const [group, version] = splitApiVersion(String(apiVersion));
  const definition = kind === 'Status' ? STATUS : definitionOf({ group, version, kind: String(kind) });
  const bytes = builtInEncoder().encode(definition, object);
  if (bytes !== undefined) return Buffer.from(bytes);
  throw new StatusError('NotAcceptable', `object ${String(apiVersion)}, Kind=${String(kind)} has no protobuf form`);
}

/** Lines of watch events as protobuf has them: each with its length in front (runtime/serializer/protobuf, streaming). */
export function eventsInProtobuf(lines: Buffer): Buffer {
  const frames = lines
    .toString()
    .split('\n')
    .filter((line) => line !== '')
    .flatMap((line) => {
      const { type, object } = JSON.parse(line) as { type: string; object: Fields };
      const bytes = envelope({ apiVersion: 'v1', kind: 'WatchEvent' }, (event) => {
        event.text(1, type);
        event.message(2, (raw) => raw.bytes(1, inProtobuf(object)));
      });
      const length = Buffer.alloc(4);
      length.writeUInt32BE(bytes.length);
      return [length, bytes];
    });
  return Buffer.concat(frames);
}
