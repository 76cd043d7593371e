/**
 * RBAC that Troupe's components need beyond upstream's bootstrap policy. In kube-controller-manager, all controllers read through shared
 * informers as system:kube-controller-manager, and use their service accounts only to write. Here each controller has its own informers, so
 * all controllers get the manager's read access.
 */
import { type BindingSpec, on, type RoleSpec, url } from './bootstrap-notation.js'

/** The group of every controller actor. */
export const controllersGroup = 'troupe:controllers'

export const componentRoles: readonly RoleSpec[] = [
  {
    name: 'troupe:controller-informers',
    rules: [on('get,list,watch', '*', '*'), url('get', '/api,/api/*,/apis,/apis/*')],
  },
]

export const componentBindings: readonly BindingSpec[] = [
  { name: 'troupe:controller-informers', role: 'ClusterRole troupe:controller-informers', subjects: [`Group ${controllersGroup}`] },
  {
    name: 'troupe:apiserver-kubelet-client',
    role: 'ClusterRole system:kubelet-api-admin',
    subjects: ['User kube-apiserver-kubelet-client'],
  },
]

/** The role that kubeadm gives CoreDNS, with what Troupe's DNS needs for other names. Created only in clusters with DNS. */
export const dnsRole: RoleSpec = {
  name: 'system:coredns',
  rules: [
    on('list,watch', '', 'endpoints,services,pods,namespaces'),
    on('list,watch', 'discovery.k8s.io', 'endpointslices'),
    on('list,watch', '', 'nodes'),
    on('list,watch', 'networking.k8s.io', 'ingresses'),
  ],
}

/** CoreDNS mounts its configuration, while Troupe's DNS watches it and reports problems as events. */
export const dnsConfigRole: RoleSpec = {
  name: 'troupe:dns-config',
  namespace: 'kube-system',
  rules: [on('list,watch', '', 'configmaps', 'coredns,coredns-custom'), on('create,patch', '', 'events')],
}

export const dnsConfigBinding: BindingSpec = {
  name: 'troupe:dns-config',
  namespace: 'kube-system',
  role: 'Role troupe:dns-config',
  subjects: ['ServiceAccount kube-system coredns'],
}

export const dnsBinding: BindingSpec = {
  name: 'system:coredns',
  role: 'ClusterRole system:coredns',
  subjects: ['ServiceAccount kube-system coredns'],
}

export const networkPolicyRole: RoleSpec = {
  name: 'troupe:network-policy',
  rules: [on('list,watch', '', 'pods,namespaces'), on('list,watch', 'networking.k8s.io', 'networkpolicies')],
}

export const networkPolicyBinding: BindingSpec = {
  name: 'troupe:network-policy',
  role: 'ClusterRole troupe:network-policy',
  subjects: ['User system:kube-proxy'],
}
