/** The pages that guide a reader through the kernel name only code that exists. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'

const root = resolve(import.meta.dirname, '../../..')
const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8')

/** A function or a method with a body. A call or an interface's member does not count. */
const defines = (source: string, name: string): boolean =>
  new RegExp(`function ${name}[<(]|^ +(async )?${name}(<.*>)?\\(.*\\)(: .+)? \\{$`, 'm').test(source)

t.test('each function of the walkthrough is defined in the linked file', async (t) => {
  const links = [...read('docs/internals/walkthrough.md').matchAll(/\[([^\]]+)\]\(([^)]+\.ts)\)/g)]
  t.ok(links.length > 0)
  for (const [link, text, path] of links) t.ok(defines(read('docs/internals', path), text.replace(/[`()]/g, '')), link)
})

t.test("the kernel's README lists exactly its files", async (t) => {
  const [ownPart] = read('src/kernel/README.md').split('\n## thread/')
  const listed = new Set([...ownPart.matchAll(/`([\w-]+\.ts)`/g)].map(([, name]) => name))
  const files = readdirSync(join(root, 'src/kernel')).filter((name) => name.endsWith('.ts'))
  t.strictSame([...listed].sort(), files.sort())
})
