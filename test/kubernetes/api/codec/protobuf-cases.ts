/**
 * Objects as an API server encodes them, in JSON and in base64 protobuf. They cover the types that have a special protobuf encoding: times,
 * quantities, IntOrString, pointers to zero, bytes, raw JSON and schemas.
 */
export interface ProtobufCase {
  readonly json: string
  readonly protobuf: string
}

/** Single objects, as opposed to the list, watch event and status below. */
export const objects: readonly ProtobufCase[] = [
  {
    json: '{"kind":"PodTemplate","apiVersion":"v1","metadata":{"name":"web","namespace":"default","uid":"de3ff0c0-ccc3-4a17-aa01-11aff78daaff","resourceVersion":"376","generation":1,"creationTimestamp":"2026-12-18T03:40:25Z","labels":{"a":"1","b":"2"}},"template":{"metadata":{},"spec":{"containers":[{"name":"main","image":"busybox:1","command":["sleep","1"],"ports":[{"name":"http","containerPort":80,"protocol":"TCP"}],"resources":{"limits":{"cpu":"1500m","memory":"1Gi"}},"livenessProbe":{"tcpSocket":{"port":80},"timeoutSeconds":1,"periodSeconds":10,"successThreshold":1,"failureThreshold":3},"readinessProbe":{"httpGet":{"path":"/","port":"http","scheme":"HTTP"},"timeoutSeconds":1,"periodSeconds":10,"successThreshold":1,"failureThreshold":3},"terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File","imagePullPolicy":"IfNotPresent","securityContext":{"privileged":false,"runAsUser":0}}],"restartPolicy":"Always","terminationGracePeriodSeconds":0,"dnsPolicy":"ClusterFirst","nodeSelector":{"disk":"ssd"},"securityContext":{},"schedulerName":"default-scheduler"}}}',
    protobuf:
      'azhzAAoRCgJ2MRILUG9kVGVtcGxhdGUSlAMKWQoDd2ViEgAaB2RlZmF1bHQiACokZGUzZmYwYzAtY2NjMy00YTE3LWFhMDEtMTFhZmY3OGRhYWZmMgMzNzY4AUIICKnWktkGEABaBgoBYRIBMVoGCgFiEgEyErYCChAKABIAGgAiACoAMgA4AEIAEqECEs4BCgRtYWluEglidXN5Ym94OjEaBXNsZWVwGgExKgAyEQoEaHR0cBAAGFAiA1RDUCoAQiEKDgoDY3B1EgcKBTE1MDBtCg8KBm1lbW9yeRIFCgMxR2lSGAoMGgoKBggAEFAaABIAEAAYASAKKAEwA1olChkSFwoBLxIKCAEQABoEaHR0cBoAIgRIVFRQEAAYASAKKAEwA2oUL2Rldi90ZXJtaW5hdGlvbi1sb2dyDElmTm90UHJlc2VudHoEEAAgAIABAIgBAJABAKIBBEZpbGUaBkFsd2F5cyAAMgxDbHVzdGVyRmlyc3Q6CwoEZGlzaxIDc3NkQgBKAFIAWABgAGgAcgCCAQCKAQCaARFkZWZhdWx0LXNjaGVkdWxlcsIBABoAIgA=',
  },
  {
    json: '{"kind":"Secret","apiVersion":"v1","metadata":{"name":"bytes","namespace":"default","uid":"53df33e5-43e9-41b2-9fb4-1bd96fe81a78","resourceVersion":"379","creationTimestamp":"2026-12-18T03:40:25Z"},"immutable":true,"data":{"all":"AP8Q","none":""},"type":"Opaque"}',
    protobuf:
      'azhzAAoMCgJ2MRIGU2VjcmV0Em0KSwoFYnl0ZXMSABoHZGVmYXVsdCIAKiQ1M2RmMzNlNS00M2U5LTQxYjItOWZiNC0xYmQ5NmZlODFhNzgyAzM3OTgAQggIqdaS2QYQABIKCgNhbGwSAwD/EBIICgRub25lEgAaBk9wYXF1ZSgBGgAiAA==',
  },
  {
    json: '{"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"name":"held","namespace":"default","uid":"56f051ce-52c3-48dc-975f-1da5023aaad1","resourceVersion":"382","creationTimestamp":"2026-12-18T03:40:25Z"},"spec":{"holderIdentity":"é 😀","leaseDurationSeconds":15,"renewTime":"2026-01-02T03:04:05.000006Z"}}',
    protobuf:
      'azhzAAofChZjb29yZGluYXRpb24uazhzLmlvL3YxEgVMZWFzZRJkCkoKBGhlbGQSABoHZGVmYXVsdCIAKiQ1NmYwNTFjZS01MmMzLTQ4ZGMtOTc1Zi0xZGE1MDIzYWFhZDEyAzM4MjgAQggIqdaS2QYQABIWCgfDqSDwn5iAEA8iCQil69zKBhDwLhoAIgA=',
  },
  {
    json: '{"kind":"ControllerRevision","apiVersion":"apps/v1","metadata":{"name":"first","namespace":"default","uid":"72ed6bc7-75f8-49e2-981a-46e5f9b89802","resourceVersion":"384","creationTimestamp":"2026-12-18T03:40:25Z"},"data":{"any":[1,"two",null,{"three":true}]},"revision":7}',
    protobuf:
      'azhzAAodCgdhcHBzL3YxEhJDb250cm9sbGVyUmV2aXNpb24SeApLCgVmaXJzdBIAGgdkZWZhdWx0IgAqJDcyZWQ2YmM3LTc1ZjgtNDllMi05ODFhLTQ2ZTVmOWI4OTgwMjIDMzg0OABCCAip1pLZBhAAEicKJXsiYW55IjpbMSwidHdvIixudWxsLHsidGhyZWUiOnRydWV9XX0YBxoAIgA=',
  },
  {
    json: '{"kind":"CustomResourceDefinition","apiVersion":"apiextensions.k8s.io/v1","metadata":{"name":"things.case.example","uid":"d9017786-dd0a-492b-99ea-bd06fffcf942","resourceVersion":"387","generation":1,"creationTimestamp":"2026-12-18T03:40:25Z","managedFields":[{"manager":"kube-apiserver","operation":"Update","apiVersion":"apiextensions.k8s.io/v1","time":"2026-12-18T03:40:25Z","fieldsType":"FieldsV1","fieldsV1":{"f:status":{"f:acceptedNames":{"f:kind":{},"f:listKind":{},"f:plural":{},"f:singular":{}},"f:conditions":{"k:{\\"type\\":\\"Established\\"}":{".":{},"f:lastTransitionTime":{},"f:message":{},"f:reason":{},"f:status":{},"f:type":{}},"k:{\\"type\\":\\"NamesAccepted\\"}":{".":{},"f:lastTransitionTime":{},"f:message":{},"f:reason":{},"f:status":{},"f:type":{}}}}},"subresource":"status"},{"manager":"unknown","operation":"Update","apiVersion":"apiextensions.k8s.io/v1","time":"2026-12-18T03:40:25Z","fieldsType":"FieldsV1","fieldsV1":{"f:spec":{"f:conversion":{".":{},"f:strategy":{}},"f:group":{},"f:names":{"f:kind":{},"f:listKind":{},"f:plural":{},"f:singular":{}},"f:scope":{},"f:versions":{}}}}]},"spec":{"group":"case.example","names":{"plural":"things","singular":"thing","kind":"Thing","listKind":"ThingList"},"scope":"Cluster","versions":[{"name":"v1","served":false,"storage":true,"schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":{"type":"object","required":["size"],"properties":{"free":{"type":"object","additionalProperties":{"type":"string"}},"size":{"type":"number","default":2,"minimum":1},"tags":{"type":"array","items":{"type":"string","enum":["a","b"]}}}}}}}}],"conversion":{"strategy":"None"}},"status":{"conditions":[{"type":"NamesAccepted","status":"True","lastTransitionTime":"2026-12-18T03:40:25Z","reason":"NoConflicts","message":"no conflicts found"},{"type":"Established","status":"True","lastTransitionTime":"2026-12-18T03:40:25Z","reason":"InitialNamesAccepted","message":"the initial names have been accepted"}],"acceptedNames":{"plural":"things","singular":"thing","kind":"Thing","listKind":"ThingList"},"storedVersions":["v1"]}}',
    protobuf:
      'azhzAAozChdhcGlleHRlbnNpb25zLms4cy5pby92MRIYQ3VzdG9tUmVzb3VyY2VEZWZpbml0aW9uEvwKCvgFChN0aGluZ3MuY2FzZS5leGFtcGxlEgAaACIAKiRkOTAxNzc4Ni1kZDBhLTQ5MmItOTllYS1iZDA2ZmZmY2Y5NDIyAzM4NzgBQggIqdaS2QYQAIoBtAMKDmt1YmUtYXBpc2VydmVyEgZVcGRhdGUaF2FwaWV4dGVuc2lvbnMuazhzLmlvL3YxIggIqdaS2QYQADIIRmllbGRzVjE65AIK4QJ7ImY6c3RhdHVzIjp7ImY6YWNjZXB0ZWROYW1lcyI6eyJmOmtpbmQiOnt9LCJmOmxpc3RLaW5kIjp7fSwiZjpwbHVyYWwiOnt9LCJmOnNpbmd1bGFyIjp7fX0sImY6Y29uZGl0aW9ucyI6eyJrOntcInR5cGVcIjpcIkVzdGFibGlzaGVkXCJ9Ijp7Ii4iOnt9LCJmOmxhc3RUcmFuc2l0aW9uVGltZSI6e30sImY6bWVzc2FnZSI6e30sImY6cmVhc29uIjp7fSwiZjpzdGF0dXMiOnt9LCJmOnR5cGUiOnt9fSwiazp7XCJ0eXBlXCI6XCJOYW1lc0FjY2VwdGVkXCJ9Ijp7Ii4iOnt9LCJmOmxhc3RUcmFuc2l0aW9uVGltZSI6e30sImY6bWVzc2FnZSI6e30sImY6cmVhc29uIjp7fSwiZjpzdGF0dXMiOnt9LCJmOnR5cGUiOnt9fX19fUIGc3RhdHVzigHqAQoHdW5rbm93bhIGVXBkYXRlGhdhcGlleHRlbnNpb25zLms4cy5pby92MSIICKnWktkGEAAyCEZpZWxkc1YxOqcBCqQBeyJmOnNwZWMiOnsiZjpjb252ZXJzaW9uIjp7Ii4iOnt9LCJmOnN0cmF0ZWd5Ijp7fX0sImY6Z3JvdXAiOnt9LCJmOm5hbWVzIjp7ImY6a2luZCI6e30sImY6bGlzdEtpbmQiOnt9LCJmOnBsdXJhbCI6e30sImY6c2luZ3VsYXIiOnt9fSwiZjpzY29wZSI6e30sImY6dmVyc2lvbnMiOnt9fX1CABKxAwoMY2FzZS5leGFtcGxlGiEKBnRoaW5ncxIFdGhpbmciBVRoaW5nKglUaGluZ0xpc3QiB0NsdXN0ZXI66gIKAnYxEAAYASLdAgraAgoAEgAiACoGb2JqZWN0MgA6AFAAYAB6AJABAOoBsgIKBHNwZWMSqQIKABIAIgAqBm9iamVjdDIAOgBQAGAAegCQAQC6AQRzaXpl6gFXCgRmcmVlEk8KABIAIgAqBm9iamVjdDIAOgBQAGAAegCQAQDyASgIARIkCgASACIAKgZzdHJpbmcyADoAUABgAHoAkAEAqAIAuAIAwAIAqAIAuAIAwAIA6gE6CgRzaXplEjIKABIAIgAqBm51bWJlcjIAOgBCAwoBMlAAWQAAAAAAAPA/YAB6AJABAKgCALgCAMACAOoBZAoEdGFncxJcCgASACIAKgVhcnJheTIAOgBQAGAAegCQAQDCATYKNAoAEgAiACoGc3RyaW5nMgA6AFAAYAB6AJABAKIBBQoDImEiogEFCgMiYiKoAgC4AgDAAgCoAgC4AgDAAgCoAgC4AgDAAgCoAgC4AgDAAgA4AEoGCgROb25lUAAaygEKQgoNTmFtZXNBY2NlcHRlZBIEVHJ1ZRoICKnWktkGEAAiC05vQ29uZmxpY3RzKhJubyBjb25mbGljdHMgZm91bmQwAApbCgtFc3RhYmxpc2hlZBIEVHJ1ZRoICKnWktkGEAAiFEluaXRpYWxOYW1lc0FjY2VwdGVkKiR0aGUgaW5pdGlhbCBuYW1lcyBoYXZlIGJlZW4gYWNjZXB0ZWQwABIhCgZ0aGluZ3MSBXRoaW5nIgVUaGluZyoJVGhpbmdMaXN0GgJ2MSAAGgAiAA==',
  },
  {
    json: '{"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1","metadata":{"name":"nothing","uid":"22ed21bc-ff17-4615-855a-cfb28c56d2bc","resourceVersion":"390","creationTimestamp":"2026-12-18T03:40:27Z"},"rules":null}',
    protobuf:
      'azhzAAorChxyYmFjLmF1dGhvcml6YXRpb24uazhzLmlvL3YxEgtDbHVzdGVyUm9sZRJICkYKB25vdGhpbmcSABoAIgAqJDIyZWQyMWJjLWZmMTctNDYxNS04NTVhLWNmYjI4YzU2ZDJiYzIDMzkwOABCCAir1pLZBhAAGgAiAA==',
  },
  {
    json: '{"kind":"PodDisruptionBudget","apiVersion":"policy/v1","metadata":{"name":"half","namespace":"default","uid":"749b71d1-8645-4677-bf5f-803e263d98d2","resourceVersion":"393","generation":1,"creationTimestamp":"2026-12-18T03:40:27Z"},"spec":{"selector":{"matchExpressions":[{"key":"a","operator":"Exists"}]},"maxUnavailable":"50%"},"status":{"disruptionsAllowed":0,"currentHealthy":0,"desiredHealthy":0,"expectedPods":0}}',
    protobuf:
      'azhzAAogCglwb2xpY3kvdjESE1BvZERpc3J1cHRpb25CdWRnZXQSdApKCgRoYWxmEgAaB2RlZmF1bHQiACokNzQ5YjcxZDEtODY0NS00Njc3LWJmNWYtODAzZTI2M2Q5OGQyMgMzOTM4AUIICKvWktkGEAASGhINEgsKAWESBkV4aXN0cxoJCAEQABoDNTAlGgoIABgAIAAoADAAGgAiAA==',
  },
]

export const secretList: ProtobufCase = {
  json: '{"kind":"SecretList","apiVersion":"v1","metadata":{"resourceVersion":"393"},"items":[{"metadata":{"name":"bytes","namespace":"default","uid":"53df33e5-43e9-41b2-9fb4-1bd96fe81a78","resourceVersion":"379","creationTimestamp":"2026-12-18T03:40:25Z"},"immutable":true,"data":{"all":"AP8Q","none":""},"type":"Opaque"}]}',
  protobuf:
    'azhzAAoQCgJ2MRIKU2VjcmV0TGlzdBJ6CgkKABIDMzkzGgASbQpLCgVieXRlcxIAGgdkZWZhdWx0IgAqJDUzZGYzM2U1LTQzZTktNDFiMi05ZmI0LTFiZDk2ZmU4MWE3ODIDMzc5OABCCAip1pLZBhAAEgoKA2FsbBIDAP8QEggKBG5vbmUSABoGT3BhcXVlKAEaACIA',
}

export const watchEvent: ProtobufCase = {
  json: '{"type":"ADDED","object":{"kind":"Secret","apiVersion":"v1","metadata":{"name":"bytes","namespace":"default","uid":"53df33e5-43e9-41b2-9fb4-1bd96fe81a78","resourceVersion":"379","creationTimestamp":"2026-12-18T03:40:25Z"},"immutable":true,"data":{"all":"AP8Q","none":""},"type":"Opaque"}}',
  protobuf:
    'AAAAkgoFQURERUQSiAEKhQFrOHMACgwKAnYxEgZTZWNyZXQSbQpLCgVieXRlcxIAGgdkZWZhdWx0IgAqJDUzZGYzM2U1LTQzZTktNDFiMi05ZmI0LTFiZDk2ZmU4MWE3ODIDMzc5OABCCAip1pLZBhAAEgoKA2FsbBIDAP8QEggKBG5vbmUSABoGT3BhcXVlKAEaACIA',
}

export const partialObjectMetadata: ProtobufCase = {
  json: '{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/v1","metadata":{"name":"bytes","namespace":"default","uid":"53df33e5-43e9-41b2-9fb4-1bd96fe81a78","resourceVersion":"379","creationTimestamp":"2026-12-18T03:40:25Z"}}',
  protobuf:
    'azhzAAonCg5tZXRhLms4cy5pby92MRIVUGFydGlhbE9iamVjdE1ldGFkYXRhEk0KSwoFYnl0ZXMSABoHZGVmYXVsdCIAKiQ1M2RmMzNlNS00M2U5LTQxYjItOWZiNC0xYmQ5NmZlODFhNzgyAzM3OTgAQggIqdaS2QYQABoAIgA=',
}

export const status: ProtobufCase = {
  json: '{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"Secret \\"_\\" is invalid: metadata.name: Invalid value: \\"_\\": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, \'-\' or \'.\', and must start and end with an alphanumeric character (e.g. \'example.com\', regex used for validation is \'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\')","reason":"Invalid","details":{"name":"_","kind":"Secret","causes":[{"reason":"FieldValueInvalid","message":"Invalid value: \\"_\\": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, \'-\' or \'.\', and must start and end with an alphanumeric character (e.g. \'example.com\', regex used for validation is \'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\')","field":"metadata.name"}]},"code":422}',
  protobuf:
    'azhzAAoMCgJ2MRIGU3RhdHVzErwFCgYKABIAGgASB0ZhaWx1cmUawwJTZWNyZXQgIl8iIGlzIGludmFsaWQ6IG1ldGFkYXRhLm5hbWU6IEludmFsaWQgdmFsdWU6ICJfIjogYSBsb3dlcmNhc2UgUkZDIDExMjMgc3ViZG9tYWluIG11c3QgY29uc2lzdCBvZiBsb3dlciBjYXNlIGFscGhhbnVtZXJpYyBjaGFyYWN0ZXJzLCAnLScgb3IgJy4nLCBhbmQgbXVzdCBzdGFydCBhbmQgZW5kIHdpdGggYW4gYWxwaGFudW1lcmljIGNoYXJhY3RlciAoZS5nLiAnZXhhbXBsZS5jb20nLCByZWdleCB1c2VkIGZvciB2YWxpZGF0aW9uIGlzICdbYS16MC05XShbLWEtejAtOV0qW2EtejAtOV0pPyhcLlthLXowLTldKFstYS16MC05XSpbYS16MC05XSk/KSonKSIHSW52YWxpZCrWAgoBXxIAGgZTZWNyZXQiwgIKEUZpZWxkVmFsdWVJbnZhbGlkEp0CSW52YWxpZCB2YWx1ZTogIl8iOiBhIGxvd2VyY2FzZSBSRkMgMTEyMyBzdWJkb21haW4gbXVzdCBjb25zaXN0IG9mIGxvd2VyIGNhc2UgYWxwaGFudW1lcmljIGNoYXJhY3RlcnMsICctJyBvciAnLicsIGFuZCBtdXN0IHN0YXJ0IGFuZCBlbmQgd2l0aCBhbiBhbHBoYW51bWVyaWMgY2hhcmFjdGVyIChlLmcuICdleGFtcGxlLmNvbScsIHJlZ2V4IHVzZWQgZm9yIHZhbGlkYXRpb24gaXMgJ1thLXowLTldKFstYS16MC05XSpbYS16MC05XSk/KFwuW2EtejAtOV0oWy1hLXowLTldKlthLXowLTldKT8pKicpGg1tZXRhZGF0YS5uYW1lKAAyADCmAxoAIgA=',
}
