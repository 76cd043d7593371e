/** The links of role bindings, service accounts and flow schemas. */
import type { Link, Site } from '../link.js'
import { namespaceBeside, typeOfKey, valueAt } from '../sites.js'
import { labelSelector } from './placement.js'

const group = 'rbac.authorization.k8s.io'
const bindings = [`${group}/RoleBinding`, `${group}/ClusterRoleBinding`]
const account = typeOfKey('/ServiceAccount')

/** The default RBAC bindings are exempt, because they also name the service accounts of controllers that do not run. */
const isBuiltIn = ({ object }: Site): boolean => valueAt(object, ['metadata', 'labels', 'kubernetes.io/bootstrapping']) === 'rbac-defaults'

export const accessLinks: readonly Link[] = [
  {
    from: bindings,
    path: 'roleRef.name',
    by: 'name',
    to: (site) => ({ group, kind: String(site.beside('kind')) }),
    effect: 'blocks',
    consequence: 'it grants nothing',
    reason: 'NoTarget',
  },
  {
    from: bindings,
    path: 'subjects[].name',
    by: 'name',
    to: account,
    namespace: namespaceBeside,
    when: (site) => site.beside('kind') === account.kind && !isBuiltIn(site),
    effect: 'note',
    consequence: 'no pod gets the role through it',
  },
  {
    from: [`${group}/ClusterRole`],
    path: 'aggregationRule.clusterRoleSelectors[]',
    by: 'selector',
    to: { group, kind: 'ClusterRole' },
    queries: labelSelector,
    effect: 'optional',
  },
  { from: ['/ServiceAccount'], path: '{imagePullSecrets,secrets}[].name', by: 'name', to: typeOfKey('/Secret'), effect: 'note' },
  {
    from: ['/Secret'],
    path: 'metadata.annotations.*',
    by: 'name',
    to: account,
    when: ({ path }) => path.at(-1) === 'kubernetes.io/service-account.name',
    effect: 'note',
    consequence: 'it gets no token',
  },
  {
    from: ['flowcontrol.apiserver.k8s.io/FlowSchema'],
    path: 'spec.priorityLevelConfiguration.name',
    by: 'name',
    to: typeOfKey('flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration'),
    effect: 'blocks',
    consequence: 'it is ignored',
    reason: 'NoTarget',
  },
]
