/** A shell on a board itself: the subresource `console` of its Node, a WebSocket that speaks the protocol of `pods/exec`. */
export const CONSOLE = 'console';

/**
 * The header in which the API server names the user to the kubelet, percent-encoded. A kubelet opens no console without it, and
 * the API server passes it on from nobody: so the right to `nodes/proxy` opens none.
 */
export const CONSOLE_USER_HEADER = 'bramble-console-user';
