/** A field that kustomize has changed or generated is traced to the file and line that the user wrote. */
import { join, relative } from 'node:path'
import t from 'tap'
import { readInput } from './read-input.js'
import { needs } from './samples.js'

const web = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  minReadySeconds: 1
  template:
    spec:
      containers:
      - name: web
        image: host:5000/web:1
        envFrom: [{configMapRef: {name: settings}}]
`
const overlay = `resources: [../base]
namePrefix: prod-
replicas:
- {name: web, count: 5}
images:
- {name: other, newTag: '3'}
- {name: 'host:5000/web', newTag: '2'}
patches:
- {path: json.yaml, target: {kind: Deployment, name: w.*}}
- patch: '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {paused: true}}'
- patch: '- {op: replace, path: /metadata/name, value: new}'
  target: {kind: Service}
- patch: '- {op: add, path: /spec/minReadySeconds, value: 1}'
  target: {kind: StatefulSet}
`

t.test('a field is located at the kustomization entry, patch or base file that set it', needs('kubectl'), async (t) => {
  const dir = t.testdir({
    base: {
      'kustomization.yaml': 'resources: [web.yaml, service.yaml]\nconfigMapGenerator:\n- name: settings\n  literals: [a=b]',
      'web.yaml': web,
      'service.yaml': 'apiVersion: v1\nkind: Service\nmetadata: {name: old}\nspec: {type: NodePort}',
    },
    prod: {
      'kustomization.yaml': overlay,
      'json.yaml': '- {op: add, path: /spec/revisionHistoryLimit, value: 1}\n- {op: replace, path: /spec/minReadySeconds, value: 9}',
    },
  })
  const { manifests } = await readInput(join(dir, 'prod'), {})
  const place = (kind: string, ...field: (string | number)[]): string => {
    const { file, line, renderedBy, sourceFile = file, sourceLine } = manifests.find(({ object }) => object.kind === kind).locate(field)
    return `${relative(dir, sourceFile).replaceAll('\\', '/')}:${renderedBy ? sourceLine : line}`
  }
  const container = ['spec', 'template', 'spec', 'containers', 0]
  t.equal(place('Deployment', 'spec', 'replicas'), 'prod/kustomization.yaml:4')
  t.equal(place('Deployment', ...container, 'image'), 'prod/kustomization.yaml:7')
  t.equal(place('Deployment', 'spec', 'minReadySeconds'), 'prod/json.yaml:2')
  t.equal(place('Deployment', 'spec', 'paused'), 'prod/kustomization.yaml:10')
  t.equal(place('Deployment', ...container, 'envFrom', 0, 'configMapRef', 'name'), 'base/web.yaml:12')
  t.equal(place('ConfigMap', 'data'), 'base/kustomization.yaml:3')
  t.equal(place('Service', 'spec', 'type'), 'base/service.yaml:4')
})
