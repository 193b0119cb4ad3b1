const PINS = Array.from({ length: 14 }, (_, index) => 13 + index * 4);

/** A Raspberry Pi from above. Its light is on while the board runs. */
export function BoardPicture() {
  return (
    <svg class="pi" viewBox="0 0 100 64" aria-hidden="true">
      <rect class="pcb" x="1" y="1" width="94" height="60" rx="6" />
      <path class="traces" d="M22 34h-8v12M44 30h8m-8 6h12v12h14M33 42v10M64 28h10" />
      <rect class="chip" x="10" y="4.5" width="58" height="7" rx="1" />
      {PINS.map((x) => (
        <path class="pins" d={`M${x} 6.5v0m0 3v0`} />
      ))}
      <rect class="metal" x="23" y="21" width="21" height="21" rx="2.5" />
      <rect class="chip" x="51" y="21" width="13" height="13" rx="1.5" />
      <path
        class="metal"
        d="M78 6h21v14H78zM81 25h18v13H81zM81 43h18v13H81zM12 55h11v8H12zM30 56h8v7h-8zM45 56h8v7h-8z"
      />
      <circle class="led" cx="9" cy="24" r="3" />
    </svg>
  );
}
