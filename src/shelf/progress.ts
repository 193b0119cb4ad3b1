/** Tells a person at a terminal, or a log, what a command is at and how long each stage took. */
export interface Progress {
  /** Runs one stage; `note` shows what it is at just now and may name its outcome. */
  stage<T>(title: string, action: (note: (text: string) => void) => Promise<T>): Promise<T>;
  /** One line for itself. */
  say(text: string): void;
}
