/** Request headers that Troupe's own clients use. */

/** With the value 'true', JSON watch events come without managedFields. */
export const omitManagedFieldsHeader = 'troupe-omit-managed-fields'
