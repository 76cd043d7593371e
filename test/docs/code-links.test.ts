/** The pages that guide a reader through the kernel name only code that exists. UPDATE=1 corrects the walkthrough's line numbers. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'

const root = resolve(import.meta.dirname, '../../..')
const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8')

/** The numbers of the lines that define a function or a method with a body. A call or an interface's member does not count. */
function linesDefining(source: string, name: string): number[] {
  const definition = new RegExp(`function ${name}[<(]|^ +(async )?${name}(<.*>)?\\(.*\\)(: .+)? \\{$`)
  return source.split(/\r?\n/).flatMap((line, index) => (definition.test(line) ? [index + 1] : []))
}

t.test('each link of the walkthrough points to the line that defines its function', async (t) => {
  const page = 'docs/internals/walkthrough.md'
  const text = read(page)
  const codeLink = /\[([^\]]+)\]\(([^)]+\.ts)(?:#[^)]*)?\)/g
  t.match(text, codeLink)
  const corrected = text.replace(codeLink, (link, label: string, path: string) => {
    const lines = linesDefining(read('docs/internals', path), label.replace(/[`()]/g, ''))
    t.equal(lines.length, 1, `${link} has one definition`)
    return lines.length === 1 ? `[${label}](${path}#L${lines[0]})` : link
  })
  if (process.env['UPDATE']) writeFileSync(join(root, page), corrected)
  else t.equal(text, corrected, 'correct the line numbers with UPDATE=1 npm test -- docs/code-links')
})

t.test("the kernel's README lists exactly its files", async (t) => {
  const [ownPart] = read('src/kernel/README.md').split('\n## thread/')
  const listed = new Set([...ownPart.matchAll(/`([\w-]+\.ts)`/g)].map(([, name]) => name))
  const files = readdirSync(join(root, 'src/kernel')).filter((name) => name.endsWith('.ts'))
  t.strictSame([...listed].sort(), files.sort())
})
