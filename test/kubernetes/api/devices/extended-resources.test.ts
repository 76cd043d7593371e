/** Extended resources backed by DRA: which DeviceClass provides one, and which device requests a Pod's containers produce. */
import t from 'tap'
import { classOfResource, extendedRequests } from '../../../../src/kubernetes/api/devices/extended-resources.js'
import type { Pod } from '../../../../src/kubernetes/api/types/core-v1.js'
import type { DeviceClass } from '../../../../src/kubernetes/api/types/resource-v1.js'

t.test('an extended resource maps to the newest class that declares it, or to the class in its name', async (t) => {
  const classOf = (name: string, day: number, extendedResourceName?: string) =>
    ({ metadata: { name, creationTimestamp: `2026-01-0${day}T00:00:00Z` }, spec: { extendedResourceName } }) as DeviceClass
  const classes = [classOf('old', 1, 'a.com/gpu'), classOf('b', 2, 'a.com/gpu'), classOf('a', 2, 'a.com/gpu'), classOf('other', 3)]
  t.equal(classOfResource('a.com/gpu', classes)?.metadata.name, 'a')
  t.equal(classOfResource('deviceclass.resource.kubernetes.io/other', classes)?.metadata.name, 'other')
  t.equal(classOfResource('a.com/nic', classes), undefined)
})

t.test('init containers reuse the devices of the containers that start after them', async (t) => {
  const container = (name: string, gpus: number, more: object = {}) => ({
    name,
    resources: { requests: { 'a.com/gpu': `${gpus}`, cpu: '1' } },
    ...more,
  })
  const requestsFor = (initContainers: object[], containers: object[]): unknown[] => {
    const { requests, mappings } = extendedRequests({ spec: { initContainers, containers } } as Pod, new Map([['a.com/gpu', 'gpu']]))
    return [
      requests.map(({ name, exactly }) => `${name} ${exactly?.count}`),
      mappings.map((one) => `${one.containerName}: ${one.requestName}`),
    ]
  }
  t.strictSame(requestsFor([], [container('a', 1), { name: 'none' }, container('b', 2)]), [
    ['container-0-request-0 1', 'container-2-request-0 2'],
    ['a: container-0-request-0', 'b: container-2-request-0'],
  ])
  t.strictSame(requestsFor([container('i', 1)], [container('a', 2)]), [
    ['container-1-request-0 2'],
    ['a: container-1-request-0', 'i: container-1-request-0'],
  ])
  t.strictSame(requestsFor([container('i', 2), container('j', 4)], [container('a', 1)]), [
    ['container-1-request-0 3', 'container-2-request-0 1'],
    [
      'a: container-2-request-0',
      'i: container-2-request-0',
      'i: container-1-request-0',
      'j: container-2-request-0',
      'j: container-1-request-0',
    ],
  ])
  t.strictSame(requestsFor([container('side', 1, { restartPolicy: 'Always' }), container('i', 1)], [container('a', 1)]), [
    ['container-0-request-0 1', 'container-2-request-0 1'],
    ['side: container-0-request-0', 'a: container-2-request-0', 'i: container-2-request-0'],
  ])
})
