/**
 * The kind of form field in which a user enters a parameter. A list of numbers uses a text field.
 */
export type ParameterInput =
  | {
    readonly kind: "number";
    readonly isWhole: boolean;
    readonly least: number;
    readonly most: number;
  }
  | { readonly kind: "choice" | "choices"; readonly options: readonly string[] }
  | { readonly kind: "flag" | "text" };
