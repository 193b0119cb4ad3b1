/** The streams of exec, attach and a board's console, by the first byte of each WebSocket message. */
export const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;
