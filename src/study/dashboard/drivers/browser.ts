import { spawn } from 'node:child_process'

/** An opener that has not failed by then is the browser itself. */
const failureWindowMs = 1_500

function opener(): readonly [string, ...string[]] {
  const { BROWSER, WSL_DISTRO_NAME } = process.env
  if (BROWSER) return [BROWSER]
  if (process.platform === 'win32' || WSL_DISTRO_NAME) return ['rundll32.exe', 'url.dll,FileProtocolHandler']
  return [process.platform === 'darwin' ? 'open' : 'xdg-open']
}

/** Opens a URL with $BROWSER or the system's default browser. Resolves with whether that worked. */
export function openBrowser(url: string): Promise<boolean> {
  const [command, ...args] = opener()
  const child = spawn(command, [...args, url], { stdio: 'ignore', detached: true })
  child.unref()
  let timer: NodeJS.Timeout
  return new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(true), failureWindowMs)
    child.once('error', () => resolve(false)).once('exit', (code) => resolve(code === 0))
  }).finally(() => clearTimeout(timer))
}
