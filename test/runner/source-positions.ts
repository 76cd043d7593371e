/** Translates positions in dist/ to the sources. Node's --enable-source-maps would do it for every module and error, at a cost to each file. */
import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { dirname, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Replaces each `file.js:line:column` in `text` that has a source map. */
export function toSourcePositions(text: string): string {
  return text.replace(/(?<![^\s(])((?:file:\/+)?(?:[A-Za-z]:)?[^\s():]+\.js):(\d+):(\d+)/g, (position, place, line, column) => {
    const file = place.startsWith('file:///') ? fileURLToPath(place) : place
    if (!existsSync(`${file}.map`)) return position
    const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')))
    const { originalSource, originalLine, originalColumn } = map.findEntry(line - 1, column - 1)
    if (!originalSource) return position
    return `${relative('.', resolve(dirname(file), originalSource))}:${originalLine + 1}:${originalColumn + 1}`
  })
}
