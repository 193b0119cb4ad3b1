import { encode } from 'uqr';

/** The rows of a QR code with its quiet border; true is dark. The one file that knows uqr. */
export function qrModules(text: string): readonly (readonly boolean[])[] {
  return encode(text, { border: 3 }).data;
}
