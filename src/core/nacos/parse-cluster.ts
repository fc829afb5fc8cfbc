import { CairnError } from '../../kernel/errors.ts'
import { parseChecker, CHECKER_TEMPLATES } from '../registry/checkers/checker-types.ts'
import type { Checker } from '../registry/checkers/checker.ts'
import type { ServiceClusterSettings } from '../registry/clusters.ts'
import { parseClusterName, parsePort, type ClusterName } from '../registry/ids.ts'
import type { ServiceRef } from '../registry/state.ts'
import { parseJsonObject, scalarText } from './json.ts'
import {
  optionalParam,
  parseFlag,
  parseInteger,
  requiredParam,
  type RequestParams,
} from './params.ts'
import { parseMetadata, type MetadataLimits } from './parse-metadata.ts'
import { parseServiceRef } from './parse-service.ts'
import * as messages from './error-messages.ts'

export interface ClusterUpdate {
  readonly ref: ServiceRef
  readonly cluster: ClusterName
  readonly settings: ServiceClusterSettings
}

/** Parses PUT /cluster. */
export function parseClusterUpdate(params: RequestParams, limits: MetadataLimits): ClusterUpdate {
  const ref = parseServiceRef(params)
  const cluster = parseClusterName(requiredParam(params, 'clusterName'))
  const port = parsePort(requiredParam(params, 'checkPort'))
  const usesOwnPort = parseFlag(requiredParam(params, 'useInstancePort4Check'), false)
  const settings = {
    checker: readChecker(requiredParam(params, 'healthChecker')),
    checkPort: usesOwnPort ? undefined : port,
    metadata: parseMetadata(optionalParam(params, 'metadata'), limits),
  }
  return { ref, cluster, settings }
}

function readChecker(text: string): Checker {
  const fields = parseJsonObject(text)
  const read = (name: string): string => scalarText(fields?.get(name)) ?? ''
  const integer = (name: string, fallback: number): number => {
    return parseInteger(read(name) || `${fallback}`)
  }
  const checker = parseChecker({ text: read, integer })
  if (checker !== undefined) return checker
  throw new CairnError('invalid_argument', messages.checkerIncorrect([...CHECKER_TEMPLATES.keys()]))
}
