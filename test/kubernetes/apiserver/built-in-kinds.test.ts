/**
 * Compares responses for built-in kinds with those of kube-apiserver 1.36. built-in-kinds.jsonl holds the requests and the recorded
 * objects, messages and warnings, without volatile fields. The requests of a case run in order.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import t from 'tap'
import { createResourceHarness, type Loose, patchHeaders } from '../../support/resource-harness.js'

interface Recorded {
  readonly title: string
  readonly steps: readonly {
    readonly request: readonly [method: string, path: string, body?: object, patch?: 'merge' | 'strategic']
    readonly answer: Loose
  }[]
}

const cases = readFileSync(resolve(import.meta.dirname, '../../../../test/kubernetes/apiserver/built-in-kinds.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Recorded)
const volatile = ['uid', 'clusterIP', 'clusterIPs', 'resourceVersion', 'creationTimestamp', 'lastPhaseTransitionTime', 'time']

/** Strips the volatile fields. managedFields are kept only if the recording has them. */
function plain(object: Loose, recorded: Loose): Loose {
  const left = recorded?.metadata?.managedFields ? volatile : [...volatile, 'managedFields']
  return JSON.parse(JSON.stringify(object, (name, value) => (left.includes(name) ? undefined : value)))
}

for (const { title, steps } of cases)
  t.test(title, async (t) => {
    const harness = await createResourceHarness()
    t.teardown(() => harness.stop())
    for (const { request, answer } of steps) {
      const [method, path, body, patch] = request
      const { code, body: responseBody, warnings } = await harness.ask(method, path, body, patch && patchHeaders(patch))
      const causes = responseBody.details?.causes?.length
      const failure = { message: responseBody.message?.replace(/in record \([^)]*\)/, 'in record'), ...(causes ? { causes } : {}) }
      t.same(
        { code, ...(warnings.length > 0 ? { warnings } : {}), ...(code < 300 ? { object: plain(responseBody, answer.object) } : failure) },
        answer,
        `${method} ${path} ${JSON.stringify(body)}`,
      )
    }
  })
