/** Checks the links of a built site, as a browser would resolve them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const origin = 'http://site.invalid'

/** The values of the attributes that `names` matches, in the tags that `tags` matches. */
const attributesIn = (html: string, tags: string, names: string): string[] =>
  [...html.matchAll(new RegExp(`<(?:${tags})\\b[^<>]*? (?:${names})="([^"]*)"`, 'g'))].map(([, value]) => value)

/** Describes each link to a missing file or anchor, and each resource from another host. `dir` is served under the path `base`. */
export function brokenLinksIn(dir: string, base: string): string[] {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll('\\', '/'))
  const pages = new Map(files.filter((file) => file.endsWith('.html')).map((file) => [file, readFileSync(join(dir, file), 'utf8')]))
  const anchors = new Map(files.map((file) => [base + file, new Set(attributesIn(pages.get(file) ?? '', '\\w+', 'id'))]))

  function problemOf(href: string, page: string, isResource: boolean): string | undefined {
    const url = new URL(href, origin + base + page)
    if (url.origin !== origin) return isResource && url.protocol !== 'data:' ? 'is loaded from another host' : undefined
    const ids = anchors.get(decodeURIComponent(url.pathname).replace(/\/$/, '/index.html'))
    if (!ids) return 'does not exist'
    return url.hash && !ids.has(decodeURIComponent(url.hash.slice(1))) ? 'has no such anchor' : undefined
  }

  // A link of the sidebar is on every page, so each problem names only the first few pages that have it.
  const problems = new Map<string, string[]>()
  for (const [page, html] of pages) {
    const resources = attributesIn(html, 'img|script|link|iframe', 'src|href')
    for (const href of new Set([...resources, ...attributesIn(html, 'a', 'href')])) {
      const problem = problemOf(href, page, resources.includes(href))
      if (problem) problems.set(`${href} ${problem}`, [...(problems.get(`${href} ${problem}`) ?? []), page])
    }
  }
  return [...problems].map(([problem, where]) => `  ${problem} (in ${where.slice(0, 5).join(', ')}${where.length > 5 ? ', ...' : ''})`)
}
