/** Runs a lesson's code in a worker inside a sandboxed frame (sandbox.html). */
import { CodedError } from '../../../base/errors.js'
import { blockedSeconds, blockedSummary } from '../../blocked-code.js'
import type { Request, Response, Results } from '../worker/protocol.js'

const startTimeoutMs = 30_000

export async function fetchFile(name: string): Promise<globalThis.Response> {
  // A file server may let the browser keep the files of an earlier export.
  const response = await fetch(name, { cache: 'no-cache' })
  if (response.ok) return response
  const isText = response.headers.get('content-type')?.startsWith('text/plain')
  throw new Error(`Cannot load ${name}: ${isText ? await response.text() : `HTTP ${response.status}`}`)
}

let workerScript: Promise<string> | undefined

/** Starts the download if need be. A failed one is tried again at the next call. */
export function loadWorkerScript(): Promise<string> {
  workerScript ??= fetchFile('lesson-worker.js').then((response) => response.text())
  workerScript.catch(() => (workerScript = undefined))
  return workerScript
}

export interface Progress {
  readonly runs: number
  /** How long the worker has been silent. */
  readonly blockedSeconds: number
}

interface Pending {
  resolve(result: never): void
  reject(error: Error): void
  onProgress(progress: Progress): void
  progress: Progress
}

export class Sandbox {
  #running: { readonly key: string; readonly frame: HTMLIFrameElement; readonly port: MessagePort } | undefined
  #pending: Pending | undefined
  #watchdog: ReturnType<typeof setInterval> | undefined

  /** Stops the request before it, if that still runs. Rejects with 'Aborted' if it is stopped itself, and with 'DeadlineExceeded' if the code blocks. */
  request<R extends Request>(request: R, onProgress: Pending['onProgress']): Promise<Results[R['type']]> {
    const key = `${request.test?.index} ${request.code}`
    if (this.#pending || this.#running?.key !== key) this.stop()
    this.#running ??= this.#start(key)
    this.#running.port.postMessage(request)
    return new Promise((resolve, reject) => (this.#pending = { resolve, reject, onProgress, progress: { runs: 0, blockedSeconds: 0 } }))
  }

  /** Removing the frame ends its worker, even in an endless loop. */
  stop(reason: Error = new CodedError('Aborted', 'Stopped')): void {
    clearInterval(this.#watchdog)
    this.#running?.port.close()
    this.#running?.frame.remove()
    this.#pending?.reject(reason)
    this.#running = this.#pending = undefined
  }

  #report(progress: Progress): void {
    if (!this.#pending) return
    this.#pending.progress = progress
    this.#pending.onProgress(progress)
  }

  /** It counts ticks and not time, so a laptop's sleep does not stop the code. */
  #countSilentSecond(): void {
    if (!this.#pending) return
    const { runs, blockedSeconds: before } = this.#pending.progress
    if (before >= blockedSeconds.max) this.stop(new CodedError('DeadlineExceeded', blockedSummary))
    else this.#report({ runs, blockedSeconds: before + 1 })
  }

  #start(key: string) {
    const frame = Object.assign(document.createElement('iframe'), { hidden: true, src: 'sandbox.html' })
    frame.sandbox.add('allow-scripts')
    const requests = new MessageChannel()
    const status = new MessageChannel()
    const fail = (error: Error): void => void (this.#running?.frame === frame && this.stop(error))
    const noStart = setTimeout(
      () => fail(new Error('The worker did not start. The server must allow this site to show sandbox.html in a frame.')),
      startTimeoutMs,
    )
    const onStarted = (): void => {
      clearTimeout(noStart)
      if (this.#running?.frame === frame) this.#watchdog = setInterval(() => this.#countSilentSecond(), 1_000)
    }
    status.port1.onmessage = ({ data }) => (data === null ? onStarted() : fail(new Error(String(data))))
    requests.port1.onmessage = ({ data }: MessageEvent<Response>) => {
      if (data.type === 'error') return fail(new Error(String(data.message)))
      if (data.type === 'progress') return this.#report({ runs: data.runs, blockedSeconds: 0 })
      this.#pending?.resolve(data.result as never)
      this.#pending = undefined
    }
    Promise.all([loadWorkerScript(), new Promise((loaded) => (frame.onload = loaded))]).then(
      ([script]) => frame.contentWindow?.postMessage(script, '*', [requests.port2, status.port2]),
      fail,
    )
    document.documentElement.append(frame)
    return { key, frame, port: requests.port1 }
  }
}
