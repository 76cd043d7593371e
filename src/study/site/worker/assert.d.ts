/** The npm package, which has no declarations. The slash keeps the name from meaning Node's module. */
declare module 'assert/' {
  const assert: { readonly strict: object }
  export default assert
}
