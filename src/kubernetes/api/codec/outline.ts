/** Where the members and items of a YAML or JSON value are written. */

export interface Outline {
  /** Of the key if the value is a member of an object. */
  readonly offset: number
  /** By key, or by index as a string. */
  readonly children?: ReadonlyMap<string, Outline> | undefined
}

/** The offset of the field, or else of its nearest parent. */
export function offsetIn(root: Outline, path: readonly (string | number)[]): number {
  let outline = root
  for (const key of path) {
    const child = outline.children?.get(String(key))
    if (!child) break
    outline = child
  }
  return outline.offset
}

/** The text is a valid stream of JSON values, which become the children. The YAML parser would need 400 bytes for each token. */
export function jsonOutline(text: string): Outline {
  const root = { children: new Map<string, Outline>(), isObject: false }
  const open = [root]
  const tokens = /["{}[\]]|[^\s"{}[\],:]+/g
  let key: { readonly name: string; readonly offset: number } | undefined
  for (let match = tokens.exec(text); match; match = tokens.exec(text)) {
    const { 0: token, index } = match
    const parent = open.at(-1) ?? root
    if (token === '"') tokens.lastIndex = endOfString(text, index)
    if (token === '}' || token === ']') open.pop()
    else if (parent.isObject && !key) key = { name: JSON.parse(text.slice(index, tokens.lastIndex)), offset: index }
    else {
      const children = token === '{' || token === '[' ? new Map<string, Outline>() : undefined
      parent.children.set(key?.name ?? String(parent.children.size), { offset: key?.offset ?? index, children })
      if (children) open.push({ children, isObject: token === '{' })
      key = undefined
    }
  }
  return { offset: 0, children: root.children }
}

function endOfString(text: string, start: number): number {
  let at = start + 1
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at + 1
}
