/** Buttons that run a script and submit no form. `/style` shows their looks. */
import type { ButtonHTMLAttributes } from "preact";

interface ButtonProps extends Omit<ButtonHTMLAttributes<HTMLButtonElement>, "type" | "class"> {
  /** Classes besides that of the look. */
  readonly class?: string;
}

export function SecondaryButton({ class: more = "", ...props }: ButtonProps) {
  return <button type="button" class={`secondary ${more}`.trim()} {...props} />;
}

/** Looks like a link, for what is done in passing. */
export function QuietButton({ class: more = "", ...props }: ButtonProps) {
  return <button type="button" class={`quiet ${more}`.trim()} {...props} />;
}
