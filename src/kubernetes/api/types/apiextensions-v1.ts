/** Kubernetes' apiextensions/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { ListMeta, ObjectMeta } from './meta-v1.js'

export interface CustomResourceColumnDefinition { description?: string | undefined; format?: string | undefined; jsonPath: string; name: string; priority?: number | undefined; type: string }
export interface CustomResourceConversion { strategy: string; webhook?: WebhookConversion | undefined }
export interface CustomResourceDefinition { apiVersion: string; kind: string; metadata: ObjectMeta; spec: CustomResourceDefinitionSpec; status?: CustomResourceDefinitionStatus | undefined }
export interface CustomResourceDefinitionCondition { lastTransitionTime?: string | undefined; message?: string | undefined; observedGeneration?: number | bigint | undefined; reason?: string | undefined; status: string; type: string }
export interface CustomResourceDefinitionList { apiVersion: string; items: CustomResourceDefinition[]; kind: string; metadata: ListMeta }
export interface CustomResourceDefinitionNames { categories?: string[] | undefined; kind: string; listKind?: string | undefined; plural: string; shortNames?: string[] | undefined; singular?: string | undefined }
export interface CustomResourceDefinitionSpec { conversion?: CustomResourceConversion | undefined; group: string; names: CustomResourceDefinitionNames; preserveUnknownFields?: boolean | undefined; scope: string; versions: CustomResourceDefinitionVersion[] }
export interface CustomResourceDefinitionStatus { acceptedNames?: CustomResourceDefinitionNames | undefined; conditions?: CustomResourceDefinitionCondition[] | undefined; observedGeneration?: number | bigint | undefined; storedVersions?: string[] | undefined }
export interface CustomResourceDefinitionVersion { additionalPrinterColumns?: CustomResourceColumnDefinition[] | undefined; deprecated?: boolean | undefined; deprecationWarning?: string | undefined; name: string; schema?: CustomResourceValidation | undefined; selectableFields?: SelectableField[] | undefined; served: boolean; storage: boolean; subresources?: CustomResourceSubresources | undefined }
export interface CustomResourceSubresourceScale { labelSelectorPath?: string | undefined; specReplicasPath: string; statusReplicasPath: string }
export type CustomResourceSubresourceStatus = Record<string, unknown>
export interface CustomResourceSubresources { scale?: CustomResourceSubresourceScale | undefined; status?: CustomResourceSubresourceStatus | undefined }
export interface CustomResourceValidation { openAPIV3Schema?: JSONSchemaProps | undefined }
export interface ExternalDocumentation { description?: string | undefined; url?: string | undefined }
export type JSON = unknown
export interface JSONSchemaProps { '$ref'?: string | undefined; '$schema'?: string | undefined; additionalItems?: JSONSchemaPropsOrBool | undefined; additionalProperties?: JSONSchemaPropsOrBool | undefined; allOf?: JSONSchemaProps[] | undefined; anyOf?: JSONSchemaProps[] | undefined; default?: JSON | undefined; definitions?: Record<string, JSONSchemaProps> | undefined; dependencies?: Record<string, JSONSchemaPropsOrStringArray> | undefined; description?: string | undefined; enum?: JSON[] | undefined; example?: JSON | undefined; exclusiveMaximum?: boolean | undefined; exclusiveMinimum?: boolean | undefined; externalDocs?: ExternalDocumentation | undefined; format?: string | undefined; id?: string | undefined; items?: JSONSchemaPropsOrArray | undefined; maxItems?: number | bigint | undefined; maxLength?: number | bigint | undefined; maxProperties?: number | bigint | undefined; maximum?: number | undefined; minItems?: number | bigint | undefined; minLength?: number | bigint | undefined; minProperties?: number | bigint | undefined; minimum?: number | undefined; multipleOf?: number | undefined; not?: JSONSchemaProps | undefined; nullable?: boolean | undefined; oneOf?: JSONSchemaProps[] | undefined; pattern?: string | undefined; patternProperties?: Record<string, JSONSchemaProps> | undefined; properties?: Record<string, JSONSchemaProps> | undefined; required?: string[] | undefined; title?: string | undefined; type?: string | undefined; uniqueItems?: boolean | undefined; 'x-kubernetes-embedded-resource'?: boolean | undefined; 'x-kubernetes-int-or-string'?: boolean | undefined; 'x-kubernetes-list-map-keys'?: string[] | undefined; 'x-kubernetes-list-type'?: string | undefined; 'x-kubernetes-map-type'?: string | undefined; 'x-kubernetes-preserve-unknown-fields'?: boolean | undefined; 'x-kubernetes-validations'?: ValidationRule[] | undefined }
export type JSONSchemaPropsOrArray = unknown
export type JSONSchemaPropsOrBool = unknown
export type JSONSchemaPropsOrStringArray = unknown
export interface SelectableField { jsonPath: string }
export interface ServiceReference { name: string; namespace: string; path?: string | undefined; port?: number | undefined }
export interface ValidationRule { fieldPath?: string | undefined; message?: string | undefined; messageExpression?: string | undefined; optionalOldSelf?: boolean | undefined; reason?: string | undefined; rule: string }
export interface WebhookClientConfig { caBundle?: string | undefined; service?: ServiceReference | undefined; url?: string | undefined }
export interface WebhookConversion { clientConfig?: WebhookClientConfig | undefined; conversionReviewVersions: string[] }
