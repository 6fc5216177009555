/** Buttons that run a script and submit no form. The page `/style` shows how they look. */
import type { ButtonHTMLAttributes } from "preact";

interface ButtonProps extends Omit<ButtonHTMLAttributes<HTMLButtonElement>, "type" | "class"> {
  /** CSS classes to add to the button's own. */
  readonly class?: string;
}

export function SecondaryButton({ class: more = "", ...props }: ButtonProps) {
  return <button type="button" class={`secondary ${more}`.trim()} {...props} />;
}

/** A button that looks like a link, for minor actions. */
export function QuietButton({ class: more = "", ...props }: ButtonProps) {
  return <button type="button" class={`quiet ${more}`.trim()} {...props} />;
}
