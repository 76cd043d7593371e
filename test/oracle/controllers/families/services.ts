/** Endpoints, EndpointSlices and their mirroring. */

import { brokenImage } from '../kubelet.js'
import type { Space } from '../space.js'
import {
  container,
  create,
  createPod,
  edit,
  type Family,
  hurried,
  labels,
  nodeNames,
  onNodes,
  patch,
  podEvent,
  remove,
  type Step,
} from '../steps.js'

export const service: Family = {
  // Upstream writes a Service's slices at most once a second.
  quietMs: 1_400,
  hasNodes: true,
  generate(random) {
    const [web, other] = [
      { name: 'x', port: 80, targetPort: 'web' },
      { name: 'y', port: 81, protocol: 'UDP', appProtocol: 'dns' },
    ]
    const ports = (): object[] => random.pick([[{ port: 80 }], [web], [web, other]])
    const createService = (): Step => {
      const kind = random.pick([{}, {}, { clusterIP: 'None' }, { selector: undefined }])
      return create('Service', 'a', { metadata: { labels: { team: 'a' } }, spec: { selector: labels, ports: ports(), ...kind } })
    }
    function pod(name: string): Step {
      const named = random.pick([undefined, [{ name: 'web', containerPort: 8080 }], [{ name: 'web', containerPort: 8081 }]])
      const host = random.chance(0.3) && { hostname: name, subdomain: 'a' }
      const image = random.pick(['v1', 'v1', brokenImage])
      return hurried(random, createPod(name, { ...onNodes([random.pick(nodeNames)]), ...container({ image, ports: named }), ...host }))
    }
    const subsets = (): object[] => [
      { [random.pick(['addresses', 'notReadyAddresses'])]: [{ ip: `10.1.0.${random.between(1, 3)}` }], ports: [{ port: 80 }] },
    ]
    return {
      first: random.shuffle([createService(), pod('p'), pod('q')]),
      next: [
        () => pod(random.pick(['r', 's'])),
        () => hurried(random, podEvent(random)),
        () => hurried(random, podEvent(random)),
        () => patch('Service', 'a', { metadata: { labels: { team: random.pick(['b', null]) } } }),
        () => edit('Service', { ports: ports() }),
        () => edit('Service', { selector: random.pick([labels, { app: 'b' }, null]) }),
        () =>
          edit(
            'Service',
            random.pick([
              { publishNotReadyAddresses: random.chance(0.7) },
              { trafficDistribution: random.pick(['PreferClose', 'PreferSameNode', null]) },
            ]),
          ),
        () => random.pick([create('Endpoints', 'a', { subsets: subsets() }), remove('Endpoints', 'a')]),
        () =>
          random.pick([
            remove('Service', 'a'),
            createService(),
            edit('Service', { type: 'ExternalName', externalName: 'a.test', internalTrafficPolicy: null }),
          ]),
      ],
    }
  },
}

/** A deleted ServiceCIDR stays for 10 s, even if no address is in use. */
const isPastGrace = (space: Space): boolean =>
  !space.all('ServiceCIDR').some(({ metadata }) => space.plane.now() - Date.parse(metadata.deletionTimestamp) < 11_000)

export const serviceCidr: Family = {
  // Any Service can get its address from these ranges.
  runsLast: true,
  generate(random) {
    const ranges = { '{ns}-low': '{net}.0/25', '{ns}-high': '{net}.128/25', '{ns}-all': '{net}.0/24' }
    const anyRange = (): string => random.pick(Object.keys(ranges))
    const range = (name: string): Step => create('ServiceCIDR', name, { spec: { cidrs: [ranges[name]] } })
    const anyHost = (): number => random.pick([5, 127, 200])
    const use = (host: number): Step => ({
      text: `create Service/s${host} at {net}.${host}`,
      run: (space) => space.create('Service', `s${host}`, { spec: { clusterIP: `{net}.${host}`, ports: [{ port: 80 }] } }),
    })
    return {
      first: [range('{ns}-low'), range(anyRange()), use(5)],
      next: [
        () => range(anyRange()),
        () => use(anyHost()),
        () => remove('Service', `s${anyHost()}`),
        () => ({ ...remove('ServiceCIDR', anyRange()), isDone: isPastGrace }),
      ],
    }
  },
}
