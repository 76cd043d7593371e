import { storageVersionMigrations } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const storageVersionMigratorDefinition = {
  name: 'storage-version-migrator-controller',
  requiresGate: 'StorageVersionMigrator',
  requiresApi: ['storagemigration.k8s.io/v1beta1', 'storagemigration.k8s.io/v1'],
  rules: [
    { apiGroups: ['*'], resources: ['*'], verbs: ['create', 'list', 'patch'] },
    { apiGroups: ['apiextensions.k8s.io'], resources: ['customresourcedefinitions'], verbs: ['get'] },
    { apiGroups: ['apiextensions.k8s.io'], resources: ['customresourcedefinitions/status'], verbs: ['patch'] },
    { apiGroups: ['storagemigration.k8s.io'], resources: ['storageversionmigrations/status'], verbs: ['update'] },
  ],
  triggers: [{ resource: storageVersionMigrations }],
  runsOnHub: true,
} as const satisfies ControllerDefinition
