/**
 * The bytes to leave unused at the end of a frequently written DataView. V8's Maglev compiler takes a write there to be out of bounds, and
 * that call is then never inlined again.
 */
export const viewSlackBytes = 8
