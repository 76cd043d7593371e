import { once } from 'node:events'

/** An opener that has not failed by then is the browser itself. */
const failureWindowMs = 1_500

/** Opens a URL with $BROWSER or the system's default browser. Resolves with whether that worked. */
export async function openBrowser(url: string): Promise<boolean> {
  const { default: open } = await import('open')
  const name = process.env['BROWSER']
  const opener = await open(url, name ? { app: { name } } : {}).catch(() => undefined)
  if (!opener) return false
  const waited = new AbortController()
  const timer = setTimeout(() => waited.abort(), failureWindowMs)
  if (opener.exitCode === null) await once(opener, 'exit', { signal: waited.signal }).catch(() => {})
  clearTimeout(timer)
  return waited.signal.aborted || opener.exitCode === 0
}
