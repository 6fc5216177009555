import type { SVGAttributes } from "preact";

/** The attributes that make a group of shapes a button, for pointer and keyboard. */
export function svgButton(onPress: () => void): SVGAttributes<SVGGElement> {
  return {
    role: "button",
    // In lower case: SVG attributes are case-sensitive, and "tabIndex" is not one.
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
