/** Small inputs for the tests of the command, the library call and their reader. */
import { spawnSync } from 'node:child_process'

export const deployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: web}]
`

/** It blocks every drain. */
export const budget = `apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  minAvailable: 2
`

export const chart = {
  'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0\n',
  'values.yaml': 'least: 1\n',
  templates: {
    'web.yaml': deployment,
    'budget.yaml': budget.replace('2', '{{ .Values.least }}'),
    'about.yaml': `apiVersion: v1
kind: ConfigMap
metadata: {name: about}
data:
  about: {{ .Release.Name }} {{ .Release.Namespace }} {{ .Release.IsUpgrade }} {{ .Capabilities.KubeVersion.Minor }} {{ .Values.least }}
`,
  },
}

export const needs = (program: string) => ({ skip: spawnSync(program, ['--help']).error ? `${program} is not installed` : false })
