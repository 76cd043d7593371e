import { ingressClasses, ingresses } from '../../client/resources.js'
import type { AddonDefinition, AddonOption } from '../framework/definition.js'
import { className, controllerName, defaultAnnotation, isServed, reportPorts } from './class.js'

const port: AddonOption = {
  expected: 'a port number, or 0 for any free port',
  parse: (text) => (/^\d+$/.test(text) && Number(text) < 65_536 ? Number(text) : undefined),
}

export const ingressAddon: AddonDefinition = {
  name: 'ingress',
  triggers: [{ resource: ingresses }, { resource: ingressClasses, select: { fieldSelector: `metadata.name!=${className}` } }],
  rules: [
    { apiGroups: ['networking.k8s.io'], resources: ['ingresses/status'], verbs: ['update'] },
    { apiGroups: ['networking.k8s.io'], resources: ['ingressclasses'], resourceNames: [className], verbs: ['patch'] },
    { apiGroups: [''], resources: ['events'], verbs: ['create', 'patch'] },
  ],
  objects: [
    {
      resource: ingressClasses,
      object: {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'IngressClass',
        metadata: { name: className, annotations: { [defaultAnnotation]: 'true' } },
        spec: { controller: controllerName },
      },
    },
  ],
  options: { httpPort: port, httpsPort: port },
  config: ({ options, hasTraffic, podRoute, electionOf }) => ({
    ports: { http: options['httpPort'], https: options['httpsPort'] },
    hasTraffic,
    podRoute,
    ...electionOf('troupe-ingress'),
  }),
  async uninstall(client) {
    const { items: classes } = await client.list(ingressClasses)
    for (const ingress of (await client.list(ingresses)).items) if (isServed(ingress, classes)) await reportPorts(client, ingress, [])
  },
}
