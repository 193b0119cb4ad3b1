/** Hues a golden angle apart, at a lightness that shows on light and dark. */
export function lineColour(index: number): string {
  return `oklch(0.66 0.15 ${(305 + index * 137.5) % 360})`;
}
