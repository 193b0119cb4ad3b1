type Fields = Record<string, unknown>;

/**
 * Gives `value` with every part that equals the same part of `like` replaced by that one, so that memory holds it once. Pods of one
 * template differ in little more than their names. `value` is JSON, and is changed in place; its text stays the same.
 */
export function shareParts<T>(value: T, like: unknown): T {
  if (value === like) return like as T; // equal strings may still be two
  if (typeof value !== 'object' || typeof like !== 'object' || value === null || like === null) return value;
  if (Array.isArray(value) !== Array.isArray(like)) return value;
  const isSame = Array.isArray(value)
    ? shareItems(value, like as readonly unknown[])
    : shareFields(value as Fields, like as Fields);
  return isSame ? (like as T) : value;
}

function shareItems(items: unknown[], like: readonly unknown[]): boolean {
  let isSame = items.length === like.length;
  for (let i = 0; i < items.length && i < like.length; i += 1) {
    items[i] = shareParts(items[i], like[i]);
    isSame &&= items[i] === like[i];
  }
  return isSame;
}

function shareFields(fields: Fields, like: Readonly<Fields>): boolean {
  const names = Object.keys(like);
  let count = 0;
  let isSame = true;
  for (const name in fields) {
    const isInPlace = names[count++] === name;
    const theirs = isInPlace || Object.hasOwn(like, name) ? like[name] : undefined;
    const isShared = shareParts(fields[name], theirs) === theirs;
    if (isShared) fields[name] = theirs;
    isSame &&= isInPlace && isShared;
  }
  return isSame && count === names.length;
}
