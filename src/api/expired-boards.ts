/** Before a board's name: the user of a board whose certificate has expired. It may ask for a new one under that name, and no more. */
export const EXPIRED_BOARD = 'system:bramble:expired:';
