/** PodSpec diffs must match kube-apiserver 1.36's line for line. spec-diff.json holds upstream's output for these specs. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import t from 'tap'
import type { PodSpec } from '../../../../src/kubernetes/api/types/core-v1.js'
import { podSpecDiff } from '../../../../src/kubernetes/api/validation/core/spec-diff.js'

const expected = JSON.parse(
  readFileSync(resolve(import.meta.dirname, '../../../../../test/kubernetes/api/validation/spec-diff.json'), 'utf8'),
)

const container = (name: string) => ({
  name,
  image: 'busybox:1',
  imagePullPolicy: 'IfNotPresent',
  terminationMessagePath: '/dev/termination-log',
  terminationMessagePolicy: 'File',
  env: [
    { name: 'A', value: '<&>' },
    { name: 'B', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.name' } } },
  ],
  resources: { requests: { memory: '1Gi', cpu: '100m' } },
  readinessProbe: {
    httpGet: { path: '/', port: 80, scheme: 'HTTP' },
    timeoutSeconds: 1,
    periodSeconds: 10,
    successThreshold: 1,
    failureThreshold: 3,
  },
  volumeMounts: [{ name: 'v', mountPath: '/v' }],
  securityContext: { runAsUser: 5, capabilities: { drop: ['ALL'] } },
})

const spec = {
  containers: [container('a'), container('b')],
  restartPolicy: 'Always',
  dnsPolicy: 'ClusterFirst',
  terminationGracePeriodSeconds: 30,
  serviceAccountName: 'default',
  serviceAccount: 'default',
  hostNetwork: true,
  shareProcessNamespace: true,
  securityContext: {},
  schedulerName: 'default-scheduler',
  volumes: [
    { name: 'v', emptyDir: { sizeLimit: '1Gi' } },
    {
      name: 'e',
      ephemeral: {
        volumeClaimTemplate: {
          metadata: { labels: { b: '1', a: '2' } },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
        },
      },
    },
  ],
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector: { matchLabels: { a: 'b' } }, topologyKey: 'h' }],
    },
  },
  tolerations: [{ key: 'k', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }],
  enableServiceLinks: true,
  priority: 0,
  preemptionPolicy: 'PreemptLowerPriority',
} satisfies PodSpec

// biome-ignore lint/suspicious/noExplicitAny: the changes reach deep into the spec
type Loose = any
const changed = (change: (spec: Loose) => void): PodSpec => {
  const copy = structuredClone(spec)
  change(copy)
  return copy
}

t.test('the diff shows a nested container change and a top-level change', async (t) => {
  const now = changed((copy) => {
    copy.containers[1].env[0].value = 'x'
    copy.hostname = 'h'
  })
  t.equal(podSpecDiff(spec, now), expected.one)
})

t.test('the diff shows moved, removed and added items', async (t) => {
  const now = changed((copy) => {
    copy.containers.reverse()
    copy.volumes.shift()
    copy.nodeSelector = { z: '1', y: '2' }
  })
  t.equal(podSpecDiff(spec, now), expected.two)
})

t.test('the diff shows a removed struct, a named port and a host namespace change', async (t) => {
  const now = changed((copy) => {
    delete copy.affinity
    copy.hostNetwork = false
    copy.containers[0].readinessProbe.httpGet.port = 'http'
    copy.containers[0].resources.limits = { cpu: '2' }
  })
  t.equal(podSpecDiff(spec, now), expected.three)
})

t.test('equal specs give an empty diff', async (t) => {
  t.equal(podSpecDiff(spec, structuredClone(spec)), '')
})
