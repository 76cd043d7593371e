/**
 * Bundles the viewer's built modules into one script, in dependency order, with each module in its own function. This minimal bundler
 * supports only named imports between these modules. It rejects anything else here, so that the error does not first appear in the browser.
 */
import { readFile } from 'node:fs/promises'
import { CodedError } from '../../../base/errors.js'

const entry = new URL('../viewer/main.js', import.meta.url)

/** Returns the bundled script. Throws code 'ViewerBroken' for a module that cannot be bundled. */
export async function readViewerScript(): Promise<string> {
  const names = new Map<string, string>()
  const parts: string[] = []
  const join = async (url: URL): Promise<string> => {
    const known = names.get(url.href)
    if (known) return known
    const name = `module${names.size}`
    names.set(url.href, name)
    const text = await readFile(url, 'utf8')
    const imports: string[] = []
    for (const [, bindings = '', from = ''] of text.matchAll(/^import \{([^}]*)\} from "([^"]+)";$/gm))
      imports.push(`const {${bindings.replaceAll(' as ', ': ')}} = ${await join(new URL(from, url))}`)
    const body = text
      .replace(/^import \{[^}]*\} from "[^"]+";$/gm, '')
      .replace(/^export \{([^}]*)\};$/m, (_, exported: string) => `return {${exported.replace(/(\w+) as (\w+)/g, '$2: $1')}}`)
      .replace(/^\/\/# sourceMappingURL=.*$/m, '')
    if (/^(import|export)\b/m.test(body))
      throw new CodedError('ViewerBroken', `Cannot bundle the viewer: ${url.pathname} uses an unsupported form of import or export`)
    parts.push(`const ${name} = (() => {\n${imports.join('\n')}\n${body.trim()}\n})()`)
    return name
  }
  await join(entry)
  return parts.join('\n')
}
