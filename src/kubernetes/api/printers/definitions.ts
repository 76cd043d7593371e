/** The Table of CustomResourceDefinitions from Kubernetes 1.37 on (apiextensions-apiserver's customresourcedefinition/tableconvertor). */
import type { TableColumn } from '../kind.js'
import { conditionIs } from '../meta/conditions.js'
import type { CustomResourceDefinition } from '../types/apiextensions-v1.js'
import type { Printer } from './cells.js'

const column = (name: string, type = 'string', priority = 0): TableColumn => ({ name, type, format: '', description: '', priority })

export const definitionPrinter: Printer<CustomResourceDefinition> = {
  columns: [
    { ...column('Name'), format: 'name' },
    column('Scope'),
    column('Versions'),
    column('Created At', 'date'),
    ...['Group', 'Kind', 'ShortNames'].map((name) => column(name, 'string', 1)),
    column('Established', 'boolean', 1),
  ],
  row: ({ metadata, spec, status }) => [
    metadata.name,
    spec.scope,
    spec.versions
      .flatMap(({ name, served, storage }) => (served ? `${name}${storage ? '(storage)' : ''}` : []))
      .sort()
      .join(','),
    metadata.creationTimestamp,
    spec.group,
    spec.names.kind,
    (spec.names.shortNames ?? []).join(','),
    conditionIs(status?.conditions, 'Established', 'True'),
  ],
}
