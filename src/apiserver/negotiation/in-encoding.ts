import { type AnswerBody, CHUNK_BYTES, joined, type Piece } from '../answer-body.ts';
import { inProtobuf } from './in-protobuf.ts';
import { prettyJson } from './pretty-json.ts';
import type { ResponseFormat } from './response-format.ts';
import { yamlPieces } from './yaml-pieces.ts';
import { parseJson } from '../../api/exact-json.ts';

/** JSON text in the encoding that was asked for. @throws StatusError NotAcceptable */
export function inEncoding(json: string, { encoding, isPretty }: ResponseFormat): AnswerBody {
  if (encoding === 'protobuf') return inProtobuf(parseJson(json) as Record<string, unknown>);
  if (encoding === 'yaml') return bodyOf(yamlPieces(parseJson(json)), json.length);
  return isPretty ? bodyOf(prettyJson([json]), json.length) : json;
}

/** Pieces as a body: whole if they are made from little, else made while they are sent. */
export function bodyOf(pieces: Iterable<Piece>, weight: number): AnswerBody {
  return weight <= CHUNK_BYTES ? joined([...pieces]) : { pieces, weight };
}
