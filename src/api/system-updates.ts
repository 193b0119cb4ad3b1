/** On a Node that `bramble upgrade --system` has drained: `uncordon`, or `stay` when it was cordoned before. */
export const SYSTEM_UPDATE = 'bramble/system-update';

/** On the Node of the control board that leads the weekly updates: why the last one stopped. */
export const SYSTEM_UPDATE_FAILURE = 'bramble/system-update-failure';

/** `Sun 03:30`. */
export const WEEKLY_TIME = /^(Mon|Tue|Wed|Thu|Fri|Sat|Sun) ([01]?\d|2[0-3]):([0-5]\d)$/;
