/** `npm test -- --long` sets this: the full size of the proofs that `npm test` has no time for. */
export const IS_LONG = process.env['BRAMBLE_TEST_LONG'] === '1';
export const ONLY_LONG = { skip: !IS_LONG && 'a long proof: npm test -- --long' };
