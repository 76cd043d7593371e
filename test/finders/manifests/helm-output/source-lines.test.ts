/** Finds the file and line in the user's chart that produced a field of Helm's output. */
import { relative } from 'node:path'
import t from 'tap'
import { templateLineOf } from '../../../../src/finders/manifests/helm/drivers/template-lines.js'
import { createOutputReader } from '../../../../src/finders/manifests/helm/drivers/templates.js'

/**
 * Adds a test of templateLineOf(). Each line of `expected` has the form `N|text`: the rendered line `text` must be traced to line N of the
 * template.
 */
function check(name: string, template: string, expected: string): void {
  t.test(name, async (t) => {
    const document = expected.split('\n').map((line) => line.replace(/^ *\d+\|/, ''))
    const lines = expected.split('\n').map((line) => Number.parseInt(line, 10))
    for (const text of [template, template.replaceAll('\n', '\r\n')])
      t.strictSame(
        document.map((_, i) => templateLineOf(text, document, i)),
        lines,
      )
  })
}

check(
  'lines are traced through conditions, comments, definitions and included blocks',
  `{{- /* kind: Deployment }}
kind: Deployment */ -}}
{{- define "unused" }}
kind: Deployment
{{- end }}
kind: Deployment
metadata:
  labels: {{- include "labels" (dict "a" "}}"
    "b" .) | nindent 4 }}
spec:
  {{- if .Values.old }}
  paused: true
  replicas: {{ .Values.old }}
  {{- else }}
  replicas: {{ .Values.new }}
  {{- end }}
  {{- $unused := 1 }}
  {{- include "strategy" . | nindent 2 }}
  tolerations:
{{ toYaml .Values.tolerations | indent 2 }}`,
  ` 6|kind: Deployment
 7|metadata:
 8|  labels:
 8|    app: web
10|spec:
15|  replicas: 2
18|  strategy:
18|    type: Recreate
19|  tolerations:
20|  - key: a
20|    effect: NoSchedule`,
)

check(
  'lines are traced through loops, and into the second document of a template',
  `metadata:
  name: {{ .Release.Name }}-a
ports:
- port: 1
{{- range .Values.services }}
---
metadata:
  name: {{ .name }}-b
ports:
{{- range .ports }}
- port: {{ .port }}
  {{- with .name }}
  name: {{ . }}
  {{- end }}
{{- end }}
{{- end }}`,
  ` 7|metadata:
 8|  name: x-b
 9|ports:
11|- port: 1
11|- port: 2
13|  name: two`,
)

check(
  'a document from a library chart is traced to its include',
  '{{ include "lib.service" . }}\n---\n{{ include "lib.deployment" . }}',
  '3|kind: Deployment\n3|spec: {}',
)
check(
  'a line that matches no template line is traced to its parent field',
  'kind: A\nspec:\n  a: {{ .a }}\nz: 1',
  '1|kind: A\n2|spec:\n3|  a: 1\n2|  b: 2\n2|    c: 3\n4|z: 1',
)

t.test('a huge document is located by its outer fields', async (t) => {
  const document = ['kind: A', 'spec:', ...Array.from({ length: 20_000 }, (_, i) => `  key${i}: 1`), 'status: {}']
  t.equal(templateLineOf(document.join('\n'), document, 500), 2)
  t.equal(templateLineOf(document.join('\n'), document, 20_002), 20_003)
})

t.test("a subchart folder gives its template's line, a packed subchart its dependency's line, and an archive none", async (t) => {
  const object = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n'
  const templates = { 'a.yaml': `{{/* A comment */}}\n${object}` }
  const dir = t.testdir({
    'shop.tgz': '',
    shop: {
      'Chart.yaml': 'name: shop\ndependencies:\n- name: db\n  alias: store\n- name: cache\n',
      templates,
      charts: { 'db-1': { 'Chart.yaml': 'name: db', templates: { ...templates } }, 'cache-1.0.0.tgz': '' },
    },
  })
  // Each place has the form "line in Helm's output, source file:line in that file".
  const placesIn = async (chart: string, ...folders: string[]): Promise<string[]> => {
    const output = folders.map((folder) => `---\n# Source: ${folder}/templates/a.yaml\n${object}`).join('')
    const locations = (await createOutputReader()(`${dir}/${chart}`, output)).map((one) => one.locate(['metadata', 'name']))
    return locations.map(
      ({ file, line, sourceFile = file, sourceLine }) => `${line} ${relative(dir, sourceFile).replaceAll('\\', '/')}:${sourceLine}`,
    )
  }
  t.strictSame(await placesIn('shop', 'shop', 'shop/charts/store', 'shop/charts/cache', 'shop/charts/cache/charts/inner'), [
    '6 shop/templates/a.yaml:5',
    '12 shop/charts/db-1/templates/a.yaml:5',
    '18 shop/Chart.yaml:5',
    '24 shop/Chart.yaml:5',
  ])
  t.strictSame(await placesIn('shop.tgz', 'shop'), ['6 shop.tgz:undefined'])
})
