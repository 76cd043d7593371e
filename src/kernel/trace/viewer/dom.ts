/** DOM helpers. The viewer is type-checked with the dashboard (src/study/dashboard/ui/tsconfig.json), which has the DOM library. */

/** Gives `host` a shadow root. A constructed style sheet needs no exception in a Content Security Policy. */
export function attachRoot(host: HTMLElement, style: string, children: readonly HTMLElement[]): ShadowRoot {
  const root = host.attachShadow({ mode: 'open' })
  const sheet = new CSSStyleSheet()
  sheet.replaceSync(style)
  root.adoptedStyleSheets = [sheet]
  root.append(...children)
  return root
}

/** Calls `changed` when the element's size or the page's theme may have changed. Returns a function that stops observing. */
export function observeAppearance(target: HTMLElement, changed: () => void): () => void {
  const size = new ResizeObserver(changed)
  const theme = new MutationObserver(changed)
  const system = window.matchMedia('(prefers-color-scheme: dark)')
  size.observe(target)
  theme.observe(document.documentElement, { attributes: true })
  system.addEventListener('change', changed)
  return () => {
    size.disconnect()
    theme.disconnect()
    system.removeEventListener('change', changed)
  }
}

/** Returns the element with this id. `T` is its type in the viewer's own markup. */
export function element<T extends HTMLElement = HTMLElement>(root: NonElementParentNode, id: string): T {
  const found = root.getElementById(id)
  if (!found) throw new Error(`Cannot show the run: the page has no "${id}"`)
  return found as T
}

export function contextOf(canvas: HTMLCanvasElement): CanvasRenderingContext2D {
  const context = canvas.getContext('2d')
  if (!context) throw new Error('Cannot show the run: the browser has no 2D canvas')
  return context
}

/** Creates an element with attributes and children. */
export function make<Tag extends keyof HTMLElementTagNameMap>(
  name: Tag,
  attributes: Readonly<Record<string, string>>,
  ...children: (HTMLElement | string)[]
): HTMLElementTagNameMap[Tag] {
  const made = document.createElement(name)
  for (const [attribute, value] of Object.entries(attributes)) made.setAttribute(attribute, value)
  made.append(...children)
  return made
}

/** Creates a button with a click handler. */
export function button(text: string, title: string, run: () => void): HTMLElement {
  const made = make('button', { type: 'button', title }, text)
  made.addEventListener('click', run)
  return made
}
