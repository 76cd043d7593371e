/** Garbage collection, quotas, the deletion of namespaces, and the controllers of accounts, roles and certificates. */
import { createRequest } from '../../../support/certificate-request.js'
import {
  anyPolicy,
  create,
  createPod,
  edit,
  exitPod,
  type Family,
  held,
  hurried,
  patch,
  remove,
  requesting,
  type Step,
  selector,
  template,
} from '../steps.js'

const release = (kind: string, name: string): Step => ({
  text: `remove the finalizer of ${kind}/${name}`,
  run(space) {
    const finalizers = space.get(kind, name)?.metadata.finalizers?.filter((one) => !held.finalizers.includes(one)) ?? []
    return space.patch(kind, name, { metadata: { finalizers } })
  },
})

export const ownership: Family = {
  generate(random) {
    const names = ['a', 'b', 'c', 'd', 'e']
    function own(name: string, owners: readonly string[]): Step {
      const blocks = owners.map(() => random.chance(0.7))
      return {
        text: `${name} is owned by ${owners.map((owner, i) => (blocks[i] ? `${owner} (blocking)` : owner)).join(', ')}`,
        run(space) {
          const uidOf = (owner: string): string => space.get('ConfigMap', owner)?.metadata.uid ?? `absent-${owner}`
          const ownerReferences = owners.map((owner, i) => ({
            apiVersion: 'v1',
            kind: 'ConfigMap',
            name: owner,
            uid: uidOf(owner),
            blockOwnerDeletion: blocks[i],
          }))
          return space.patch('ConfigMap', name, { metadata: { ownerReferences } })
        },
      }
    }
    const some = (from: readonly string[]): string[] => random.shuffle(from).slice(0, random.between(1, 2))
    const object = (name: string): Step => create('ConfigMap', name, { metadata: random.chance(0.3) ? held : {} })
    const deletion = (): Step => remove('ConfigMap', random.pick(names), anyPolicy(random))
    return {
      first: [...names.map(object), ...names.slice(1).map((name, i) => own(name, some(names.slice(0, i + 1))))],
      next: [
        deletion,
        deletion,
        () => release('ConfigMap', random.pick(names)),
        () => own(random.pick(names), some(names)),
        () => object(random.pick(names)),
      ],
    }
  },
}

export const quota: Family = {
  generate(random) {
    const limits = {
      pods: '2',
      'count/pods': '3',
      'requests.cpu': '1',
      services: '1',
      'services.nodeports': '1',
      configmaps: '2',
      'requests.storage': '2G',
    }
    const hard = (): object => Object.fromEntries(random.shuffle(Object.entries(limits)).slice(0, 4))
    const byClass = { scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: ['low'] }] } }
    const scope = random.pick([
      { scopes: ['Terminating'] },
      { scopes: ['NotTerminating'] },
      { scopes: ['BestEffort'] },
      { scopes: ['NotBestEffort'] },
      byClass,
    ])
    // Upstream also charges a create that fails because the name is taken, until its next full count.
    let count = 0
    const name = (): string => `n${++count}`
    const used = (): string => `n${random.between(1, count)}`
    const kinds = [
      {},
      requesting('300m'),
      requesting('0.6'),
      { ...requesting('100m'), activeDeadlineSeconds: 9000 },
      { ...requesting('100m'), priorityClassName: 'low' },
    ]
    const pod = (): Step => createPod(name(), random.pick(kinds))
    const claim = { storageClassName: '', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1500Mi' } } }
    return {
      first: random.shuffle([
        pod(),
        create('ResourceQuota', 'a', { spec: { hard: hard() } }),
        create('ResourceQuota', 'b', { spec: { hard: { pods: '1' }, ...scope } }),
      ]),
      next: [
        pod,
        pod,
        () => random.pick([exitPod(random, 0), hurried(random, remove('Pod', used()))]),
        () => create('Service', name(), { spec: { type: random.pick(['ClusterIP', 'NodePort']), ports: [{ port: 80 }] } }),
        () => random.pick([create('ConfigMap', name()), create('PersistentVolumeClaim', name(), { spec: claim })]),
        () => remove(random.pick(['Service', 'ConfigMap', 'PersistentVolumeClaim']), used()),
        () => edit('ResourceQuota', { hard: hard() }),
      ],
    }
  },
}

export const namespace: Family = {
  generate(random) {
    const token = {
      type: 'kubernetes.io/service-account-token',
      metadata: { annotations: { 'kubernetes.io/service-account.name': 'robot' } },
    }
    const isHeld = random.chance(0.6)
    const content = [
      () => create('Secret', 'token', token),
      () => random.pick([create('ServiceAccount', 'robot'), remove('ServiceAccount', 'robot')]),
      () => random.pick([remove('ServiceAccount', 'default'), remove('ConfigMap', 'kube-root-ca.crt')]),
      () => patch('ConfigMap', 'kube-root-ca.crt', { data: { 'ca.crt': 'changed', more: 'text' } }),
      () => create('Deployment', 'a', { spec: { selector, template: template() } }),
    ]
    const end: Step = {
      ...remove('Namespace', '{ns}'),
      isDone: (space) => space.get('Namespace', '{ns}')?.status.conditions !== undefined || space.all('Namespace').length === 0,
    }
    const gone: Step = { ...release('ConfigMap', 'held'), isDone: (space) => space.all('Namespace').length === 0 }
    return {
      first: [create('ServiceAccount', 'robot'), create('ConfigMap', 'held', { metadata: isHeld ? held : {} })],
      next: content,
      last: [remove('Deployment', 'a'), end, create('ConfigMap', 'late'), gone],
    }
  },
}

const requests = {
  user: (await createRequest('CN=user')).request,
  node: (await createRequest('O=system:nodes, CN=system:node:a')).request,
}

export const access: Family = {
  generate(random) {
    const rule = (): object => ({ apiGroups: [''], resources: [random.pick(['pods', 'secrets'])], verbs: [random.pick(['get', 'list'])] })
    const role = (): string => random.pick(['{ns}-b', '{ns}-c', '{ns}-d'])
    const into = (): object => ({ labels: { into: random.pick(['{ns}', '{ns}', 'nothing']) } })
    const name = (): string => random.pick(['{ns}-x', '{ns}-y'])
    const specs = [
      {
        request: requests.user,
        signerName: 'kubernetes.io/kube-apiserver-client',
        usages: random.pick([['client auth'], ['server auth']]),
      },
      { request: requests.node, signerName: 'kubernetes.io/kube-apiserver-client-kubelet', usages: ['digital signature', 'client auth'] },
      { request: requests.user, signerName: random.pick(['kubernetes.io/kubelet-serving', 'example.com/own']), usages: ['server auth'] },
    ]
    const request = (spec: (typeof specs)[number], named: string): Step => ({
      ...create('CertificateSigningRequest', named, { spec }),
      text: `request ${named} from ${spec.signerName} for ${spec.usages}`,
    })
    const decide = (type: string): Step =>
      patch('CertificateSigningRequest', `${name()}/approval`, { status: { conditions: [{ type, status: 'True' }] } })
    const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { into: '{ns}' } }] }
    return {
      first: [create('ClusterRole', '{ns}-a', { aggregationRule }), request(random.pick(specs), '{ns}-x')],
      next: [
        () => create('ClusterRole', role(), { metadata: into(), rules: [rule(), rule()] }),
        () => create('ClusterRole', role(), { metadata: into(), rules: [rule()] }),
        () =>
          random.pick([
            patch('ClusterRole', role(), { metadata: into() }),
            patch('ClusterRole', '{ns}-a', { rules: [rule()] }),
            remove('ClusterRole', role()),
          ]),
        () => request(random.pick(specs), name()),
        () => decide(random.pick(['Approved', 'Approved', 'Denied'])),
      ],
    }
  },
}
