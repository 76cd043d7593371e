/**
 * Collects the site's pages: the Markdown files in docs/, and every file or folder of the repository that their links lead to.
 * Paths are relative to the repository, which is the current directory. The site has the same layout, so relative links stay valid.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { posix } from 'node:path'
import { marked } from 'marked'
import { withGeneratedParts } from './generated.js'

const { basename, dirname, extname, join } = posix
const isImage = (path: string): boolean => /\.(png|jpe?g|gif|svg)$/.test(path)
const isFolder = (path: string): boolean => Boolean(statSync(path, { throwIfNoEntry: false })?.isDirectory())

/** The path that a link in the file `from` names. It is undefined for a URL, an absolute path, or an anchor on the same page. */
export function targetOf(href: string, from: string): string | undefined {
  return /^([a-z][\w+.-]*:|[#/]|$)/i.test(href) ? undefined : join(dirname(from), decodeURI(href.split('#')[0]))
}

/** The Markdown file that shows `path` on the site. VitePress skips names that start with a dot, so the dot is dropped. */
export function pageOf(path: string): string {
  const file = isFolder(path) ? join(path, 'README.md') : path.replace(/(\.md)?$/, '.md')
  return file.replace(/(?<=^|\/)\.(?=\w)/g, '')
}

export const titleOf = (file: string): string => /^# (.*)$/m.exec(readFileSync(file, 'utf8'))?.[1] ?? basename(file)

/** The targets of the links and images in `markdown`, which is the text of the file `from`. */
export function targetsIn(markdown: string, from: string): string[] {
  const hrefs: string[] = []
  marked.walkTokens(marked.lexer(markdown), (token) => void ('href' in token && hrefs.push(token.href)))
  return hrefs.flatMap((href) => targetOf(href, from) ?? [])
}

function listingOf(folder: string): string {
  const names = readdirSync(folder).filter((name) => !name.startsWith('.') && !isImage(name))
  return `# ${folder}\n\n${names.map((name) => `- [${name}](${name})\n`).join('')}`
}

/** config.ts gives each line of a block that is marked "numbered" the anchor that it has on GitHub, such as L12. */
function sourcePageOf(file: string): string {
  const fence = '`'.repeat(10)
  const language = extname(file).slice(1) || 'text'
  return `---\naside: false\n---\n\n# ${file}\n\n${fence}${language} numbered\n${readFileSync(file, 'utf8').trimEnd()}\n${fence}\n`
}

function homePage(): string {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
  return readFileSync('test/site/index.md', 'utf8').replaceAll('VERSION', version)
}

/** The contents of the site's source files, by path. A target that does not exist gets no page, so the link check reports it. */
export function collectFiles(): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>()
  const manual = readdirSync('docs', { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.md'))
  const pending = new Set(manual.map((path) => join('docs', path.replaceAll('\\', '/'))))

  function addPage(file: string, markdown: string): void {
    files.set(pageOf(file), markdown)
    for (const target of targetsIn(markdown, file)) if (!target.startsWith('..') && existsSync(target)) pending.add(target)
  }

  addPage('index.md', homePage())
  for (const path of pending) {
    const readme = join(path, 'README.md')
    if (isImage(path)) files.set(path, readFileSync(path))
    else if (isFolder(path)) addPage(readme, existsSync(readme) ? readFileSync(readme, 'utf8') : listingOf(path))
    else if (path.endsWith('.md')) addPage(path, withGeneratedParts(path, readFileSync(path, 'utf8')))
    else files.set(pageOf(path), sourcePageOf(path))
  }
  return files
}
