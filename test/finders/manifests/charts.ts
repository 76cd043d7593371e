/** Builds small Helm charts, and runs the manifest check on them with the `helm` on the PATH. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { object } from './objects.js'
import { readInput } from './read-input.js'
import { rehearse } from './rehearse.js'

export const isHelm3 = () => execFileSync('helm', ['version', '--short'], { encoding: 'utf8' }).startsWith('v3')

/** Returns a chart's files for t.testdir(). Each object or text becomes templates/INDEX.yaml, and `{ inCrds: object }` goes to crds/. */
export function chartOf(objects) {
  const files = { templates: {}, crds: {} }
  for (const [i, one] of objects.entries())
    files[one.inCrds ? 'crds' : 'templates'][`${i}.yaml`] = typeof one === 'string' ? one : JSON.stringify(one.inCrds ?? one, null, 1)
  return { 'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0', ...files }
}

/**
 * Checks the chart made of the objects `first`, with an upgrade to the chart made of `second` if that is given. `beside` lists plain
 * manifests outside the chart. In the result, `found` lists findings as "RULE OBJECT-NAME", and about(name) returns an object's finding.
 */
export async function check(t, first, second = undefined, { beside = [], steps = ['validate'], ...more } = {}) {
  const dir = t.testdir({ v1: chartOf(first), v2: chartOf(second ?? []) })
  const { recording, upgradeTo } = await readInput(beside, { chart: join(dir, 'v1'), upgradeTo: second && join(dir, 'v2'), steps, ...more })
  const result = await rehearse(beside, { recording, upgradeTo: upgradeTo && [], steps, ...more })
  return { ...result, recording, about: (name) => result.findings.find(({ object }) => object.name === name) }
}

export const definition = (properties = {}, more = {}) =>
  object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', {
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Widget', plural: 'widgets' },
      versions: ['v1', 'v2'].map((name) => ({
        name,
        served: true,
        storage: name === 'v2',
        schema: { openAPIV3Schema: { type: 'object', properties } },
      })),
      ...more,
    },
  })

/** A webhook whose Service is `web`. */
export const webhook = (resource, { operations = ['CREATE'], group = 'example.com', ...more } = {}) => ({
  name: `${resource}.example.com`,
  clientConfig: { service: { name: 'web', namespace: 'default' } },
  rules: [{ operations, apiGroups: [group], apiVersions: ['*'], resources: [resource] }],
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
  ...more,
})
export const configuration = (...webhooks) =>
  object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'check', { webhooks })
