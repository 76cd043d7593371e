/** The state of the manifest check, which outlives its page. */
import { Store } from '../../dashboard/ui/lib/store.js'
import { checkExamples } from '../../playground/examples.js'
import type { CheckRequest, CheckState } from '../../playground/manifest-check.js'
import { YamlTexts } from './yaml-texts.js'

export const texts = new YamlTexts(checkExamples)

/** The last check, with the text that it is about. */
export const check = new Store<(CheckState & { readonly yaml: string }) | { readonly status: 'new' | 'cancelled' }>({ status: 'new' })

let worker: Worker | undefined

function stopWorker(): void {
  worker?.terminate()
  worker = undefined
}

export function cancelCheck(): void {
  stopWorker()
  check.set({ status: 'cancelled' })
}

/** Each check has its own instance of the cluster page's worker. Ending it frees the memory, and leaves that page's cluster alone. */
export function startCheck(): void {
  stopWorker()
  const { yaml } = texts.state.value.shown
  const own = new Worker('cluster-worker.js')
  worker = own
  const show = (state: CheckState): void => {
    if (worker !== own) return
    if (state.status !== 'running') stopWorker()
    check.set({ ...state, yaml })
  }
  own.onmessage = ({ data }: MessageEvent<CheckState>) => show(data)
  own.onerror = ({ message = 'cluster-worker.js could not be loaded' }) =>
    show({ status: 'error', message: `The simulator stopped: ${message}` })
  own.postMessage({ type: 'check', yaml } satisfies CheckRequest)
  show({ status: 'running', message: 'Starting the simulator' })
}
