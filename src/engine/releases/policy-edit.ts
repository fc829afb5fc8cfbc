import { validateMetadata, type MetadataLimits } from '../../core/nacos/parse-metadata.ts'
import { setCheck, type CheckChange } from '../../core/registry/checkers/check-updates.ts'
import { secretOf } from '../../core/registry/checkers/checker.ts'
import { isSameMetadata, type Metadata } from '../../core/registry/instance.ts'
import { serviceNotFound } from '../../core/registry/not-found.ts'
import {
  emptyService,
  type RegistryService,
  type ServiceRef,
  type ServiceSettings,
} from '../../core/registry/state.ts'
import { rejectNewNegation } from '../../core/routing/selector-warnings.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import { forecastInstance, type InstanceSpec } from '../naming/instance-builder.ts'
import { rejectInvalid } from '../../core/routing/metadata-errors.ts'
import type { Naming } from '../naming/naming.ts'
import type { CheckRequest } from '../naming/service-admin.ts'
import type { ServiceEdit } from './service-edit.ts'

/** A change of several parts of a service's policy. An absent part stays as it is. */
export interface PolicyEdit {
  /** The metadata keys to set. An empty value removes its key. */
  readonly metadata: Metadata
  readonly check: Pick<CheckRequest, 'cluster' | 'input'> | undefined
  readonly protectThreshold: number | undefined
  readonly limits: MetadataLimits
}

export interface PolicyOutcome {
  readonly isChanged: boolean
  readonly check: CheckChange & { readonly isChanged: boolean }
}

export function toPolicyEdit(naming: Naming, edit: PolicyEdit): ServiceEdit<PolicyOutcome> {
  return {
    password: secretOf(edit.check?.input?.checker),
    intend: (service) => ({ editSettings: () => editPolicy(service, edit).settings }),
    async write(grant) {
      const service = naming.find(grant)
      if (service === undefined) throw serviceNotFound()
      let outcome = editPolicy(service, edit)
      if (!outcome.isChanged) return outcome
      const update = (settings: ServiceSettings): ServiceSettings => {
        outcome = editPolicy({ ...service, settings }, edit)
        return outcome.settings
      }
      if ((await naming.services.updateSettings(grant, update)) === 'not_found')
        throw serviceNotFound()
      return outcome
    },
  }
}

/** Creates a service with its policy and its instances in one write. */
export function toServiceCreation(
  naming: Naming,
  requester: Grant<WriteService>,
  edit: PolicyEdit,
  specs: readonly InstanceSpec[],
): ServiceEdit<PolicyOutcome> {
  return {
    password: secretOf(edit.check?.input?.checker),
    intend(service) {
      // Otherwise the check would be tried on the instances of somebody else's service.
      if (naming.find(requester) !== undefined) throw serviceExists(service.ref)
      const added = specs.map(forecastInstance)
      return { added, editSettings: () => editPolicy(service, edit).settings }
    },
    async write(grant) {
      const ref = grant.action.service
      const outcome = editPolicy(emptyService(ref), edit)
      if ((await naming.services.createWithInstances(grant, outcome.settings, specs)) === 'exists')
        throw serviceExists(ref)
      return { ...outcome, isChanged: true }
    },
  }
}

function serviceExists({ name }: ServiceRef): CairnError {
  return new CairnError('already_exists', `service ${name} already exists`, {
    reason: 'service_exists',
    values: [name],
  })
}

/** Returns a service's settings after an edit. Throws if the result is invalid. */
function editPolicy(
  { settings: before, instances }: RegistryService,
  edit: PolicyEdit,
): PolicyOutcome & { readonly settings: ServiceSettings } {
  const entries = [...new Map([...before.metadata, ...edit.metadata])]
  const metadata = new Map(entries.filter(([key]) => edit.metadata.get(key) !== ''))
  if (edit.metadata.size > 0) validateMetadata(metadata, edit.limits)
  rejectInvalid(before.metadata, metadata, 'service')
  rejectNewNegation(before, { metadata }, instances.list)
  const checked = edit.check
    ? setCheck(before, edit.check.cluster, edit.check.input)
    : { settings: before, checker: undefined, isPasswordChanged: false }
  const check = { ...checked, isChanged: checked.settings !== before }
  const { protectThreshold = before.protectThreshold } = edit
  const isSame =
    protectThreshold === before.protectThreshold && isSameMetadata(metadata, before.metadata)
  const settings = { ...checked.settings, metadata, protectThreshold }
  return { settings, check, isChanged: check.isChanged || !isSame }
}
