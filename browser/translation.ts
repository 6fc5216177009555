/**
 * Keeps a page up to date after the browser has translated it.
 *
 * Chrome's translation merges text nodes, replaces them with <font> elements and reorders inline
 * elements. Preact then writes to nodes that have left the page. So when a render changes an
 * element's direct children, this file puts Preact's own nodes back into that element, and the
 * browser translates them again. All other elements keep their translation.
 */
import { options } from "preact";

/** Selects the elements that must not be translated: commands, names, keys, values and clocks. */
const UNTRANSLATED = "pre, code, kbd, time, .clock, .node-name, .feed-node, .key-list li, " +
  ".key-place li, .cluster-head h1, .clusters li > a";

/**
 * A Preact vnode with its parent (`__`), children (`__k`) and DOM node (`__e`). Preact keeps these
 * short names stable, because its own add-ons use them. For a text node, `props` is the text
 * itself.
 */
interface Rendered {
  readonly type: unknown;
  readonly props: object | string | number;
  readonly __: Rendered | null;
  readonly __k: readonly (Rendered | null)[] | null;
  readonly __e: ChildNode | null;
}

interface Child {
  readonly node: ChildNode;
  /** The content of a text node, or null if the child is an element. */
  readonly text: string | null;
}

const lastChildren = new WeakMap<Element, readonly Child[]>();

/** Hooks into Preact's rendering to repair translated elements. Call it before the first render. */
export function allowTranslation(): void {
  const touched = new Map<ChildNode, Rendered>();
  const updateAll = () => {
    for (const vnode of touched.values()) update(vnode);
    touched.clear();
  };
  const { diffed } = options;
  options.diffed = (vnode) => {
    diffed?.(vnode);
    // A component can render without its parent, and then changes the children of the enclosing
    // element.
    let host = vnode as unknown as Rendered | null;
    while (host && typeof host.type !== "string") host = host.__;
    if (!host?.__e) return;
    if (touched.size === 0) queueMicrotask(updateAll);
    touched.set(host.__e, host);
  };
}

function update(vnode: Rendered): void {
  const element = vnode.__e;
  if (!(element instanceof Element) || "dangerouslySetInnerHTML" in (vnode.props as object)) return;
  if (element instanceof HTMLOptionElement) pinValue(element);
  const before = lastChildren.get(element);
  const children = childrenOf(vnode);
  lastChildren.set(element, children);
  if (before === undefined) {
    if (element.matches(UNTRANSLATED)) element.setAttribute("translate", "no");
    return;
  }
  const isSame = before.length === children.length &&
    children.every(({ node, text }, i) => node === before[i]?.node && text === before[i].text);
  if (!isSame) restore(element, children);
}

/**
 * Gives an option an explicit `value` attribute. Preact omits it if it equals the option's text, so
 * the translated text would become the value. Such a text is a key or a name, so it is not
 * translated either.
 */
function pinValue(option: HTMLOptionElement): void {
  const { value, text } = option;
  option.setAttribute("value", value);
  if (value === text) option.translate = false;
}

/**
 * Returns the DOM nodes that Preact has rendered as the element's direct children, looking through
 * components.
 */
function childrenOf(vnode: Rendered): Child[] {
  return (vnode.__k ?? []).flatMap((child) => {
    if (!child?.__e) return [];
    if (typeof child.type === "function") return childrenOf(child);
    return { node: child.__e, text: child.type === null ? String(child.props) : null };
  });
}

/**
 * Makes `children` the element's children again. Only misplaced nodes move, because a moved element
 * loses focus.
 */
function restore(element: Element, children: readonly Child[]): void {
  const own = new Set(children.map(({ node }) => node));
  for (const node of [...element.childNodes]) if (!own.has(node)) node.remove();
  let next = element.firstChild;
  for (const { node, text } of children) {
    if (text !== null && node.nodeValue !== text) node.nodeValue = text;
    if (node === next) next = node.nextSibling;
    else element.insertBefore(node, next);
  }
}
