/** Admission latency metrics, per plugin and per step, with kube-apiserver's names (apiserver/pkg/admission/metrics). */
import type { Clock } from '../../../base/clock.js'
import type { Histogram, Metrics } from '../../../base/metrics.js'
import type { Attributes } from './attributes.js'

type Operation = Attributes['operation']
type Type = 'admit' | 'validate'
type Series = Pick<Histogram, 'observe'>

/** The plugins of one admission step: admit or validate. */
interface TimedPlugins<P> {
  /** Runs `part` for each plugin in turn and times it. `part` returns a promise only if it has to wait. */
  inTurn(operation: Operation, part: (plugin: P) => Promise<void> | void): Promise<void>
  /** Times the whole step, which may have several rounds. */
  whole(operation: Operation, run: () => Promise<void>): Promise<void>
}

export type TimePlugins = <P extends { readonly name: string }>(type: Type, plugins: readonly P[]) => TimedPlugins<P>

const buckets = [0.005, 0.025, 0.1, 0.5, 1, 2.5]
const prefix = 'apiserver_admission_'

export function createAdmissionTimer({ clock, metrics }: { readonly clock: Clock; readonly metrics: Metrics }): TimePlugins {
  const single = metrics.histogram(
    `${prefix}controller_admission_duration_seconds`,
    'Admission controller latency histogram in seconds, identified by name and broken out for each operation and type (validate or admit).',
    buckets,
  )
  const steps = metrics.histogram(
    `${prefix}step_admission_duration_seconds`,
    'Admission sub-step latency histogram in seconds, broken out for each operation and step type (validate or admit).',
    buckets,
  )
  return (type, plugins) => {
    const seriesOf = (plugin: { readonly name: string }, operation: Operation, isRejected: boolean): Series =>
      single.series({ name: plugin.name, type, operation, rejected: String(isRejected) })
    /** The series for admitted requests, by plugin index. They are cached because every write observes dozens of them. */
    const admitted: Partial<Record<Operation, (Series | undefined)[]>> = {}
    const passed: Partial<Record<Operation, Series>> = {}
    const stepOf = (operation: Operation, isRejected: boolean): Series => steps.series({ type, operation, rejected: String(isRejected) })
    return {
      async inTurn(operation, part) {
        const known = (admitted[operation] ??= [])
        let since = clock.monotonic()
        for (let i = 0; i < plugins.length; i++) {
          const plugin = plugins[i] as (typeof plugins)[number]
          try {
            const pending = part(plugin)
            if (pending) await pending
          } catch (error) {
            seriesOf(plugin, operation, true).observe((clock.monotonic() - since) / 1000)
            throw error
          }
          const now = clock.monotonic()
          const series = (known[i] ??= seriesOf(plugin, operation, false))
          series.observe((now - since) / 1000)
          since = now
        }
      },
      async whole(operation, run) {
        const begun = clock.monotonic()
        try {
          await run()
        } catch (error) {
          stepOf(operation, true).observe((clock.monotonic() - begun) / 1000)
          throw error
        }
        const step = (passed[operation] ??= stepOf(operation, false))
        step.observe((clock.monotonic() - begun) / 1000)
      },
    }
  }
}
