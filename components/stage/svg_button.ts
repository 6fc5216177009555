import type { SVGAttributes } from "preact";

/** Returns the attributes that make an SVG group act as a button, for both pointer and keyboard. */
export function svgButton(onPress: () => void): SVGAttributes<SVGGElement> {
  return {
    role: "button",
    // The name must be in lower case, because SVG attributes are case-sensitive.
    tabindex: 0,
    onClick: onPress,
    onKeyDown(event) {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      event.stopPropagation();
      onPress();
    },
  };
}
