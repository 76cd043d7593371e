/** Rewrites root-relative links in a proxied HTML page, so that they stay under the proxy's path. */

/** The HTML attributes that hold a URL (apimachinery/pkg/util/proxy atomsToAttrs). */
const attributes = 'action|background|cite|classid|codebase|data|formaction|href|icon|longdesc|manifest|poster|profile|src|usemap'
const link = new RegExp(`(<[a-zA-Z][^<>]*?\\s(?:${attributes})\\s*=\\s*["'])/(?!/)`, 'g')

/** `base` has no trailing slash. */
export function relink(html: string, base: string): string {
  let text = html
  let before = ''
  // A tag may have several URLs, and each pass rewrites only one per tag.
  while (text !== before) {
    before = text
    text = text.replace(link, (_all, head: string) => `${head}\u0000`)
  }
  return text.replaceAll('\u0000', `${base}/`)
}
