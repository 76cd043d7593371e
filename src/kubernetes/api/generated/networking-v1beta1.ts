/** The types of io.k8s.api.networking.v1beta1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const networkingV1beta1 = `io.k8s.api.networking.v1beta1 networking.k8s.io/v1beta1
IPAddress;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:IPAddressSpec@2=
IPAddressList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[IPAddress@2
IPAddressSpec parentRef!*:ParentReference@1
ParentReference group:s@1 resource!:s@2 namespace:s@3 name!:s@4
ServiceCIDR;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec+:ServiceCIDRSpec@2= status+:ServiceCIDRStatus@3=
ServiceCIDRList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[ServiceCIDR@2
ServiceCIDRSpec cidrs:[s@1~a
ServiceCIDRStatus conditions:[meta.v1/Condition@1~m:type^merge:type`
