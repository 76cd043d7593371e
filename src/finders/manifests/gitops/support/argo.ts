/** How a check treats the fields, annotations and sync options of Argo CD 3.6. */
import { Classification } from './classification.js'

const source = 'spec.{source,sources}'
const selector = 'selector.{matchLabels,matchExpressions.{key,operator,values}}'

const application = new Classification({
  modelled: `
    spec.project spec.destination.{name,namespace,server}
    spec.ignoreDifferences.{kind,name,jsonPointers,jqPathExpressions,managedFieldsManagers}
    ${source}.{chart,path,ref,repoURL,targetRevision} ${source}.directory.{exclude,include,recurse}
    ${source}.helm.{ignoreMissingValueFiles,kubeVersion,namespace,releaseName,skipCrds,skipSchemaValidation,valueFiles,values,valuesObject}
    ${source}.helm.{fileParameters.{name,path},parameters.{forceString,name,value}}
    ${source}.kustomize.{commonAnnotations,commonAnnotationsEnvsubst,commonLabels,forceCommonAnnotations,forceCommonLabels}
    ${source}.kustomize.{labelIncludeTemplates,labelWithoutSelector,components,ignoreMissingComponents,images,replicas.{count,name}}
    ${source}.kustomize.{namePrefix,nameSuffix,namespace,patches.{options,patch,path}}
    ${source}.kustomize.patches.target.{annotationSelector,group,kind,labelSelector,name,namespace,version}
    spec.syncPolicy.{automated.{enabled,prune},managedNamespaceMetadata.{annotations,labels},syncOptions}`,
  noEffect: `
    spec.{info,revisionHistoryLimit} spec.ignoreDifferences.{group,namespace} spec.syncPolicy.{automated.{allowEmpty,selfHeal},retry}
    ${source}.name ${source}.helm.{passCredentials,skipTests,version}`,
  unsupported: `
    spec.sourceHydrator ${source}.{plugin,tagPrefix} ${source}.directory.{disableExtensionFilter,jsonnet} ${source}.helm.apiVersions
    ${source}.kustomize.{apiVersions,kubeVersion,version}`,
})

const generator = 'spec.generators{,.matrix.generators}'
const template = 'template.{spec,metadata.{annotations,finalizers,labels,name,namespace}}'

/** The `spec` of a template is classified in the Applications that it gives. */
const applicationSet = new Classification({
  modelled: `
    spec.{goTemplate,goTemplateOptions,templatePatch} spec.${template} ${generator}.${selector}
    ${generator}.list.{elements,elementsYaml} ${generator}.clusters.{values,${selector}}
    ${generator}.git.{repoURL,revision,pathParamPrefix,values,{directories,files}.{exclude,path}}
    spec.generators.{list,clusters,git,matrix}.${template} spec.generators.matrix.generators.matrix`,
  noEffect: `
    spec.{applyNestedSelectors,preservedFields} ${generator}.git.requeueAfterSeconds spec.strategy.{type=AllAtOnce,deletionOrder}
    spec.syncPolicy.{preserveResourcesOnDeletion,applicationsSync={sync,create-update}}
    spec.generators.matrix.generators.{list,clusters,git}.template`,
  unsupported: `
    spec.{ignoreApplicationDifferences,strategy.{type,rollingSync},syncPolicy.applicationsSync} ${generator}.clusters.flatList
    ${generator}.{clusterDecisionResource,merge,oci,plugin,pullRequest,scmProvider}`,
})

const project = new Classification({
  modelled: `
    spec.{sourceRepos,destinations.{name,namespace,server}}
    spec.clusterResource{Black,White}list.{group,kind,name} spec.namespaceResource{Black,White}list.{group,kind}`,
  noEffect: 'spec.{description,orphanedResources,roles,sourceNamespaces}',
  unsupported: 'spec.{destinationServiceAccounts,permitOnlyProjectScopedClusters,signatureKeys,sourceIntegrity,syncWindows}',
})

export const argoKinds: Readonly<Record<string, Classification>> = {
  'argoproj.io/Application': application,
  'argoproj.io/ApplicationSet': applicationSet,
  'argoproj.io/AppProject': project,
}

/** Argo CD compares these texts exactly, and ignores one that it does not know. */
export const syncOptions = new Classification({
  modelled: `
    {CreateNamespace,ServerSideApply,Replace,Force,Prune,PruneLast,RespectIgnoreDifferences,ApplyOutOfSyncOnly}={true,false}`,
  noEffect: `
    {Validate,SkipDryRunOnMissingResource,ClientSideApplyMigration}={true,false} Delete={true,false,confirm}
    PrunePropagationPolicy={foreground,background} FailOnSharedResource=false`,
  unsupported: 'Prune=confirm PrunePropagationPolicy=orphan FailOnSharedResource=true',
})

/** The names follow `argocd.argoproj.io/`. */
export const annotations = new Classification({
  modelled: `
    sync-options compare-options sync-wave manifest-generate-paths hook={PreSync,Sync,PostSync,Skip}
    hook-delete-policy={BeforeHookCreation,HookSucceeded}`,
  noEffect: `
    hook={SyncFail,PreDelete,PostDelete} hook-delete-policy=HookFailed deletion-approved tracking-id installation-id
    application-set-refresh refresh refresh-timestamp hydrate hydrate-timestamp managed-by-url client-side-apply-migration-manager
    ignore-{default-links,healthcheck,resource-updates,restart-policy} skip-reconcile=false
    auto-label-cluster-info kubernetes-version secret-type hook-finalizer instance`,
  unsupported: 'skip-reconcile ignore-differences',
})
