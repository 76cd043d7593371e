/**
 * Drives headless Chromium over the DevTools protocol. The browser is $CHROMIUM, or else found on the PATH. Without one, tests skip through
 * `noChromium`, or fail if TROUPE_REQUIRE_TOOLS is set.
 */
import { spawn } from 'node:child_process'
import { accessSync, constants, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { WebSocket } from 'ws'

function chromiumPath(): string | undefined {
  if (process.env['CHROMIUM']) return process.env['CHROMIUM']
  const dirs = (process.env['PATH'] ?? '').split(delimiter)
  return ['chromium', 'chromium-browser', 'google-chrome']
    .flatMap((name) => dirs.map((dir) => join(dir, name)))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK)
        return true
      } catch {
        return false
      }
    })
}

/** Returns a reason for tap's `skip` if Chromium is missing and not required, and otherwise false. */
export function noChromium(): string | false {
  return chromiumPath() || process.env['TROUPE_REQUIRE_TOOLS'] ? false : 'Chromium is missing: apt-get install chromium'
}

export interface Page {
  /** Evaluates an expression in the page, awaits a promise result, and rethrows its error. */
  evaluate<T>(expression: string): Promise<T>
  /** Presses and releases a key, such as 'v' or 'ArrowDown'. */
  press(key: string): Promise<void>
  click(x: number, y: number): Promise<void>
  /** Gives a file to the input element that the expression evaluates to. */
  choose(expression: string, path: string): Promise<void>
  /** Captures the window as a PNG. */
  screenshot(): Promise<Buffer>
  /** The page's uncaught errors, console errors and failed requests. */
  readonly complaints: readonly string[]
  close(): Promise<void>
}

/** Opens a page in a new browser. Throws if Chromium is missing. */
export async function openPage(url: string, { width = 1500, height = 900 } = {}): Promise<Page> {
  const path = chromiumPath()
  if (!path) throw new Error('Cannot open a page: Chromium is missing: apt-get install chromium')
  const profile = mkdtempSync(join(tmpdir(), 'troupe-chromium-'))
  const flags = ['--headless=new', '--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage', '--remote-debugging-port=0']
  const child = spawn(path, [...flags, `--user-data-dir=${profile}`, `--window-size=${width},${height}`, 'about:blank'], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()))
  let said = ''
  const endpoint = await new Promise<URL>((resolve, reject) => {
    child.once('error', reject)
    void ended.then(() => reject(new Error(`Cannot open a page: chromium ended: ${said}`)))
    child.stderr.on('data', (chunk: Buffer) => {
      said += chunk.toString()
      const found = /DevTools listening on (ws:\/\/\S+)/.exec(said)
      if (found?.[1]) resolve(new URL(found[1]))
    })
  })
  const targets = (await (await fetch(`http://${endpoint.host}/json`)).json()) as { type: string; webSocketDebuggerUrl: string }[]
  const devTools = await connect(targets.find(({ type }) => type === 'page')?.webSocketDebuggerUrl ?? '')
  const { send, complaints } = devTools
  for (const domain of ['Runtime', 'Page', 'Log', 'DOM']) await send(`${domain}.enable`, {})
  await send('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: 1, mobile: false })
  const evaluate = async <T>(expression: string): Promise<T> => {
    const { result, exceptionDetails } = await send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true })
    if (exceptionDetails) throw new Error(`${expression}: ${JSON.stringify(exceptionDetails)}`)
    return (result as { value: T }).value
  }
  for (let there = false; !there;) {
    // The load event may belong to the initial blank page.
    const loaded = devTools.next('Page.loadEventFired')
    await send('Page.navigate', { url })
    await loaded
    there = await evaluate(`location.href === ${JSON.stringify(url)} && document.readyState === 'complete'`)
  }
  return {
    complaints,
    evaluate,
    async press(key) {
      await send('Input.dispatchKeyEvent', { type: 'keyDown', key, ...(key.length === 1 ? { text: key } : {}) })
      await send('Input.dispatchKeyEvent', { type: 'keyUp', key })
    },
    async click(x, y) {
      for (const type of ['mouseMoved', 'mousePressed', 'mouseReleased'])
        await send('Input.dispatchMouseEvent', { type, x, y, button: type === 'mouseMoved' ? 'none' : 'left', clickCount: 1 })
    },
    async choose(expression, file) {
      const { result } = await send('Runtime.evaluate', { expression })
      await send('DOM.setFileInputFiles', { objectId: (result as { objectId: string }).objectId, files: [file] })
    },
    async screenshot() {
      return Buffer.from((await send('Page.captureScreenshot', { format: 'png' }))['data'] as string, 'base64')
    },
    async close() {
      devTools.close()
      child.kill()
      await ended
      rmSync(profile, { recursive: true, force: true, maxRetries: 5 })
    },
  }
}

interface DevTools {
  send(method: string, params: object): Promise<Record<string, unknown>>
  next(event: string): Promise<void>
  readonly complaints: string[]
  close(): void
}

async function connect(url: string): Promise<DevTools> {
  const socket = new WebSocket(url, { maxPayload: 0 })
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject))
  const waiting = new Map<number, (message: { result?: Record<string, unknown>; error?: { message: string } }) => void>()
  const events = new Map<string, () => void>()
  const complaints: string[] = []
  let ids = 0
  socket.on('message', (data: Buffer) => {
    const message = JSON.parse(data.toString())
    if (message.id) return waiting.get(message.id)?.(message)
    events.get(message.method)?.()
    const { type, entry } = message.params ?? {}
    if (message.method === 'Runtime.exceptionThrown') complaints.push(JSON.stringify(message.params.exceptionDetails))
    if (message.method === 'Runtime.consoleAPICalled' && ['error', 'assert'].includes(type))
      complaints.push(JSON.stringify(message.params.args))
    if (message.method === 'Log.entryAdded' && entry.level === 'error') complaints.push(JSON.stringify(entry))
  })
  return {
    complaints,
    send: (method, params) =>
      new Promise((resolve, reject) => {
        const id = ++ids
        waiting.set(id, ({ result, error }) => (error ? reject(new Error(`${method}: ${error.message}`)) : resolve(result ?? {})))
        socket.send(JSON.stringify({ id, method, params }))
      }),
    next: (event) => new Promise((resolve) => events.set(event, resolve)),
    close: () => socket.close(),
  }
}
