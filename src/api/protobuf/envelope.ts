import { ProtobufError, ProtobufReader } from '../../protobuf/protobuf-reader.ts';
import { ProtobufWriter } from '../../protobuf/protobuf-writer.ts';

/** `k8s\0`, in front of every object in protobuf (runtime/serializer/protobuf). */
export const PROTOBUF_PREFIX: readonly number[] = [0x6b, 0x38, 0x73, 0x00];

export interface ObjectType {
  readonly apiVersion: string;
  readonly kind: string;
}

/** runtime.Unknown: an object's type and its bytes. */
export interface Envelope extends ObjectType {
  readonly raw: Uint8Array;
}

/** The envelope's last fields, contentEncoding and contentType, both empty. */
export const ENVELOPE_TAIL = Buffer.from([0x1a, 0, 0x22, 0]);

const writer = new ProtobufWriter();

/** @throws ProtobufError */
export function decodeEnvelope(bytes: Uint8Array): Envelope {
  if (PROTOBUF_PREFIX.some((byte, i) => bytes[i] !== byte))
    throw new ProtobufError('provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]');
  let apiVersion = '';
  let kind = '';
  let raw: Uint8Array = new Uint8Array();
  const reader = new ProtobufReader(bytes.subarray(PROTOBUF_PREFIX.length));
  while (!reader.isAtEnd) {
    const { id, wireType } = reader.tag();
    if (id === 1 && wireType === 2) {
      const type = new ProtobufReader(reader.bytes());
      while (!type.isAtEnd) {
        const inner = type.tag();
        if (inner.id === 1 && inner.wireType === 2) apiVersion = type.validString();
        else if (inner.id === 2 && inner.wireType === 2) kind = type.validString();
        else type.skip(inner.wireType);
      }
    } else if (id === 2 && wireType === 2) raw = reader.bytes();
    else reader.skip(wireType);
  }
  return { apiVersion, kind, raw };
}

/** An object's bytes with its type, as Kubernetes' clients expect them. */
export function encodeEnvelope(envelope: Envelope): Buffer {
  return Buffer.concat([envelopeHead(envelope, envelope.raw.length), envelope.raw, ENVELOPE_TAIL]);
}

/** All of an envelope that precedes the object's bytes. */
export function envelopeHead({ apiVersion, kind }: ObjectType, rawLength: number): Buffer {
  writer.fieldHead(2, rawLength);
  const mark = writer.written;
  writer.stringField(2, kind);
  writer.stringField(1, apiVersion);
  writer.endMessage(1, mark);
  for (const byte of PROTOBUF_PREFIX.toReversed()) writer.byte(byte);
  return writer.finish(0);
}

/** The bytes that precede an item of this length in a list; `items` is field 2 of every list. */
export function itemHead(length: number): Buffer {
  writer.fieldHead(2, length);
  return writer.finish(0);
}

/** One frame of a watch: its length, then a WatchEvent, which has no envelope itself (protobuf.NewRawSerializer). */
export function watchFrame(type: string, enveloped: Uint8Array): Buffer {
  writer.bytes(enveloped);
  writer.uint32(1 * 8 + 2);
  writer.endMessage(2, 0);
  writer.stringField(1, type);
  const frame = writer.finish(4);
  frame.writeUInt32BE(frame.length - 4);
  return frame;
}
