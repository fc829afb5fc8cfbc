import { CairnError } from '../../kernel/errors.ts'
import { parseConfigGroup, parseDataId } from '../config/ids.ts'
import type {
  ConfigImportResult,
  ConfigCloneSpec,
  OnExisting,
  ExportedConfig,
} from '../config/exported-config.ts'
import { countJsonValues, fieldMapOf, parseJsonArray, scalarText } from './json.ts'
import { parseIdParam } from './parse-search.ts'

const COPIES_MAX = 1_000
/**
 * Number of JSON values allowed for each config in a clone request. The config's object and each of
 * its fields count as one value.
 */
const VALUES_EACH = 8

/** Parses the `policy` parameter, which determines how existing configs are handled. */
export function parseOnExisting(text: string): OnExisting {
  const policy = text.toLowerCase()
  return policy === 'skip' || policy === 'overwrite' ? policy : 'abort'
}

/** Field names of a clone entry in v1 and in v3. */
const V1_FIELDS = ['cfgId', 'dataId', 'group'] as const
const V3_FIELDS = ['configId', 'targetDataId', 'targetGroupName'] as const

/** Parses the body of a clone request, such as `[{"cfgId":1,"dataId":"new","group":"G"}]`. */
export function parseCloneSpecs(text: string): readonly ConfigCloneSpec[] {
  if (countJsonValues(text) > COPIES_MAX * VALUES_EACH) throw tooMany()
  const items = parseJsonArray(text)
  if (items === undefined) throw new CairnError('invalid_argument', 'the body must be a JSON array')
  if (items.length > COPIES_MAX) throw tooMany()
  return items.map((item) => {
    const fields = fieldMapOf(item)
    const names = fields?.has('configId') === true ? V3_FIELDS : V1_FIELDS
    const [id, dataId, group] = names.map((name) => scalarText(fields?.get(name)) ?? '')
    return {
      id: parseIdParam('ids', id ?? ''),
      dataId: dataId ? parseDataId(dataId) : undefined,
      group: group ? parseConfigGroup(group) : undefined,
    }
  })
}

/**
 * Encodes Nacos' response to an import or clone. `others` are archive entries that are not configs.
 */
export function importResultJson(
  { published, failed, skipped, invalid }: ConfigImportResult,
  others: readonly string[],
): string {
  return JSON.stringify({
    succCount: published,
    skipCount: skipped.length,
    ...(failed.length === 0 ? {} : { failData: failed.map(nameOf) }),
    ...(skipped.length === 0 ? {} : { skipData: skipped.map(nameOf) }),
    ...(invalid.length === 0 ? {} : { invalidData: invalid }),
    ...(others.length === 0
      ? {}
      : {
          unrecognizedCount: others.length,
          unrecognizedData: others.map((itemName) => ({ itemName })),
        }),
  })
}

function nameOf({ dataId, group }: ExportedConfig): Pick<ExportedConfig, 'dataId' | 'group'> {
  return { dataId, group }
}

function tooMany(): CairnError {
  return new CairnError('too_large', `more than ${COPIES_MAX} configs`)
}
