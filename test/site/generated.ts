/** The parts of the reference that only the site has. The package has the same facts in its declarations and in `--help`. */
import { marker as commandMarker, commandReference } from '../docs/command-reference.js'
import { marker as libraryMarker, markdownOfPage } from '../docs/library/markdown.js'
import { pages } from '../docs/library/pages.js'

/** Replaces the last paragraph of a page that says what the site adds. */
export function withGeneratedParts(path: string, markdown: string): string {
  if (markdown.includes(commandMarker)) return markdown.split(commandMarker)[0] + commandReference()
  const page = pages.find(({ file }) => path === `docs/reference/library/${file}`)
  return page ? markdownOfPage(page, markdown.split(libraryMarker)[0].trim()) : markdown
}
