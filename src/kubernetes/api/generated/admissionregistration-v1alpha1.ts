/** The types of io.k8s.api.admissionregistration.v1alpha1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const admissionregistrationV1alpha1 = `io.k8s.api.admissionregistration.v1alpha1 admissionregistration.k8s.io/v1alpha1
ApplyConfiguration expression:s@1
JSONPatch expression:s@1
MatchCondition name!+:s@1= expression!+:s@2=
MatchResources;a namespaceSelector*:meta.v1/LabelSelector@1 objectSelector*:meta.v1/LabelSelector@2 resourceRules:[NamedRuleWithOperations@3~a excludeResourceRules:[NamedRuleWithOperations@4~a matchPolicy*:%MatchPolicyType%s@7
MutatingAdmissionPolicy;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec+:MutatingAdmissionPolicySpec@2=
MutatingAdmissionPolicyBinding;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec+:MutatingAdmissionPolicyBindingSpec@2=
MutatingAdmissionPolicyBindingList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[MutatingAdmissionPolicyBinding@2
MutatingAdmissionPolicyBindingSpec policyName:s@1 paramRef*:ParamRef@2 matchResources*:MatchResources@3
MutatingAdmissionPolicyList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[MutatingAdmissionPolicy@2
MutatingAdmissionPolicySpec paramKind*:ParamKind@1 matchConstraints*:MatchResources@2 variables:[Variable@3~a mutations:[Mutation@4~a failurePolicy*:%FailurePolicyType%s@5 matchConditions:[MatchCondition@6~m:name^merge:name reinvocationPolicy:%ReinvocationPolicyType%s@7
Mutation patchType!+:%PatchType%s@2= applyConfiguration*:ApplyConfiguration@3 jsonPatch*:JSONPatch@4
NamedRuleWithOperations;a resourceNames:[s@1~a operations:[%OperationType%s@2.1~a apiGroups:[s@2.2.1~a apiVersions:[s@2.2.2~a resources:[s@2.2.3~a scope*:%ScopeType%s@2.2.4
ParamKind;a apiVersion:s@1 kind:s@2
ParamRef;a name:s@1 namespace:s@2 selector*:meta.v1/LabelSelector@3 parameterNotFoundAction*:%ParameterNotFoundActionType%s@4
Variable name!+:s@1= expression!+:s@2=`
