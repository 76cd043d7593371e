/** Kubernetes' networking/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { TypedLocalObjectReference } from './core-v1.js'
import type { Condition, LabelSelector, ListMeta, ObjectMeta } from './meta-v1.js'

export interface HTTPIngressPath { backend: IngressBackend; path?: string | undefined; pathType: string }
export interface HTTPIngressRuleValue { paths: HTTPIngressPath[] }
export interface IPAddress { apiVersion: string; kind: string; metadata: ObjectMeta; spec: IPAddressSpec }
export interface IPAddressList { apiVersion: string; items: IPAddress[]; kind: string; metadata: ListMeta }
export interface IPAddressSpec { parentRef: ParentReference }
export interface IPBlock { cidr: string; except?: string[] | undefined }
export interface Ingress { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: IngressSpec | undefined; status?: IngressStatus | undefined }
export interface IngressBackend { resource?: TypedLocalObjectReference | undefined; service?: IngressServiceBackend | undefined }
export interface IngressClass { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: IngressClassSpec | undefined }
export interface IngressClassList { apiVersion: string; items: IngressClass[]; kind: string; metadata: ListMeta }
export interface IngressClassParametersReference { apiGroup?: string | undefined; kind: string; name: string; namespace?: string | undefined; scope?: string | undefined }
export interface IngressClassSpec { controller?: string | undefined; parameters?: IngressClassParametersReference | undefined }
export interface IngressList { apiVersion: string; items: Ingress[]; kind: string; metadata: ListMeta }
export interface IngressLoadBalancerIngress { hostname?: string | undefined; ip?: string | undefined; ports?: IngressPortStatus[] | undefined }
export interface IngressLoadBalancerStatus { ingress?: IngressLoadBalancerIngress[] | undefined }
export interface IngressPortStatus { error?: string | undefined; port: number; protocol: string }
export interface IngressRule { host?: string | undefined; http?: HTTPIngressRuleValue | undefined }
export interface IngressServiceBackend { name: string; port?: ServiceBackendPort | undefined }
export interface IngressSpec { defaultBackend?: IngressBackend | undefined; ingressClassName?: string | undefined; rules?: IngressRule[] | undefined; tls?: IngressTLS[] | undefined }
export interface IngressStatus { loadBalancer?: IngressLoadBalancerStatus | undefined }
export interface IngressTLS { hosts?: string[] | undefined; secretName?: string | undefined }
export interface NetworkPolicy { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: NetworkPolicySpec | undefined }
export interface NetworkPolicyEgressRule { ports?: NetworkPolicyPort[] | undefined; to?: NetworkPolicyPeer[] | undefined }
export interface NetworkPolicyIngressRule { from?: NetworkPolicyPeer[] | undefined; ports?: NetworkPolicyPort[] | undefined }
export interface NetworkPolicyList { apiVersion: string; items: NetworkPolicy[]; kind: string; metadata: ListMeta }
export interface NetworkPolicyPeer { ipBlock?: IPBlock | undefined; namespaceSelector?: LabelSelector | undefined; podSelector?: LabelSelector | undefined }
export interface NetworkPolicyPort { endPort?: number | undefined; port?: number | string | undefined; protocol?: string | undefined }
export interface NetworkPolicySpec { egress?: NetworkPolicyEgressRule[] | undefined; ingress?: NetworkPolicyIngressRule[] | undefined; podSelector?: LabelSelector | undefined; policyTypes?: string[] | undefined }
export interface ParentReference { group?: string | undefined; name: string; namespace?: string | undefined; resource: string }
export interface ServiceBackendPort { name?: string | undefined; number?: number | undefined }
export interface ServiceCIDR { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: ServiceCIDRSpec | undefined; status?: ServiceCIDRStatus | undefined }
export interface ServiceCIDRList { apiVersion: string; items: ServiceCIDR[]; kind: string; metadata: ListMeta }
export interface ServiceCIDRSpec { cidrs?: string[] | undefined }
export interface ServiceCIDRStatus { conditions?: Condition[] | undefined }
