import { encodeInstance, hostJson } from '../../../core/nacos/encode-instance.ts'
import {
  encodeServiceV1,
  encodeServiceV2,
  encodeServiceV3,
} from '../../../core/nacos/encode-service.ts'
import type { ResultCode } from '../../../core/nacos/result.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import { groupedName, type RegistryService, type ServiceRef } from '../../../core/registry/state.ts'
import {
  rawJsonReply,
  OK_REPLY,
  errorResultReply,
  resultReply,
  textReply,
  type HttpReply,
} from '../messages/send.ts'

/**
 * The differences between versions of the Nacos naming API, for endpoints that all versions share.
 */
export interface NamingApiVersion {
  /** The response to a successful change. */
  readonly success: HttpReply
  /** Builds a success response from `data`, which is already serialized as JSON. */
  readonly wrap: (data: string) => HttpReply
  /** Builds an error response. v1 ignores `code`. */
  readonly failure: (code: ResultCode, message: string, status?: number) => HttpReply
  /** Builds the response to a read of a service that does not exist. */
  readonly serviceNotFound: (ref: ServiceRef) => HttpReply
  readonly service: (service: RegistryService) => string
  readonly instance: (ref: ServiceRef, instance: Instance) => string
}

export const NAMING_V1: NamingApiVersion = {
  success: OK_REPLY,
  wrap: rawJsonReply,
  failure: (_code, message, status = 400) => textReply(message, status),
  serviceNotFound: (ref) => textReply(texts.serviceIsNotFound(groupedName(ref)), 404),
  service: encodeServiceV1,
  instance: encodeInstance,
}

export const NAMING_V2: NamingApiVersion = {
  success: resultReply('"ok"'),
  wrap: resultReply,
  failure: (code, message, status = 400) => errorResultReply(status, code, message),
  serviceNotFound: (ref) =>
    errorResultReply(400, 21008, texts.serviceUnknown(ref.namespace, groupedName(ref))),
  service: encodeServiceV2,
  instance: (ref, instance) => encodeInstance(ref, instance, 'serviceName'),
}

export const NAMING_V3: NamingApiVersion = {
  ...NAMING_V2,
  service: encodeServiceV3,
  instance: (ref, instance) => hostJson(instance, groupedName(ref), instance.healthy),
}
