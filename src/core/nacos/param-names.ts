/** Maximum length of a flag or number. Valid values are shorter. */
const SHORT = 40

/**
 * Placeholder in `PARAM_LENGTH_MAX` for a parameter whose length limit is configurable. The route's
 * body limit and the metadata parser enforce the configured limit instead, and the parser's error
 * names the setting.
 */
const BY_SETTING = Number.POSITIVE_INFINITY

/**
 * Loose length limit for a config's descriptive parameters, such as `desc`. The publish parser
 * enforces the exact limits with Nacos' error messages.
 */
const DETAIL = 4_096

/**
 * Maximum length of a search string. For longer ones, V8 uses an algorithm that can take seconds
 * per MiB.
 */
const SEARCH = 250

const LENGTHS = {
  serviceName: 128 + 2 + 512,
  groupName: 128,
  namespaceId: 64,
  admin: SHORT,
  days: SHORT,
  session: SHORT,
  sessionSecret: 64,
  ticket: 1_024,
  // Some providers issue codes of several KiB.
  query: 16_384,
  returnTo: 1_024,
  ip: 128,
  port: SHORT,
  cluster: 64,
  // In v2 and v3 it is a list, like `clusters`.
  clusterName: 64 * 65,
  weight: SHORT,
  enabled: SHORT,
  enable: SHORT,
  healthy: SHORT,
  ephemeral: SHORT,
  metadata: BY_SETTING,
  beat: BY_SETTING,
  protectThreshold: SHORT,
  // Real selectors have a few hundred characters.
  selector: 4_096,
  checkPort: SHORT,
  useInstancePort4Check: SHORT,
  healthChecker: 4_096,
  // Enough for a bundle of CA certificates.
  check: 24_576,
  expected: 32_768,
  dryRun: SHORT,
  create: SHORT,
  addresses: 8_192,
  definition: BY_SETTING,
  acceptAll: SHORT,
  safe: SHORT,
  progress: SHORT,
  ifReplaced: SHORT,
  removeMetadata: BY_SETTING,
  timeout: SHORT,
  // A thousand DNS names of the usual length.
  accept: 65_536,
  prune: SHORT,
  force: SHORT,
  pending: SHORT,
  pendingIfChecked: SHORT,
  nacos: SHORT,
  keep: SHORT,
  keepScope: SHORT,
  allowEmpty: SHORT,
  anyCause: SHORT,
  ifReady: SHORT,
  heardWithinMs: SHORT,
  owner: 128,
  ownUnit: SHORT,
  values: 262_144,
  to: 4 * 255,
  ttl: SHORT,
  reverse: SHORT,
  revocations: SHORT,
  short: SHORT,
  note: 200,
  zone: 4 * 255,
  domain: 4 * 255,
  origin: 4 * 255,
  after: 4 * 255,
  soa: 4_096,
  serial: SHORT,
  ns: 4_096,
  keepRecords: SHORT,
  zones: 4_096,
  names: 4_096,
  transfer: SHORT,
  wait: SHORT,
  valid: SHORT,
  // 64 names with their commas.
  clusters: 64 * 65,
  healthyOnly: SHORT,
  udpPort: SHORT,
  app: 4_096,
  pageNo: SHORT,
  pageSize: SHORT,
  verbose: SHORT,
  username: 256,
  password: 1_024,
  accessToken: 4_096,
  ak: 4_096,
  hash: 60,
  imported: SHORT,
  newPassword: 1_024,
  oldPassword: 1_024,
  // A list of roles for a new account.
  role: 100 * 72,
  resource: 1_024,
  action: SHORT,
  decision: SHORT,
  risks: SHORT,
  upstream: SHORT,
  remove: SHORT,
  undrain: SHORT,
  step: SHORT,
  readOnly: SHORT,
  definitions: BY_SETTING,
  services: 524_288,
  alias: 128,
  serviceNameParam: 512,
  groupNameParam: 128,
  hasIpCount: SHORT,
  ignoreEmptyService: SHORT,
  ignoreCase: SHORT,
  withInstances: SHORT,
  expr: 512,
  key: 64 + 2 + 128 + 2 + 512,
  // Enough for 100 instances.
  instances: 32_768,
  consistencyType: SHORT,
  entry: SHORT + SHORT,
  value: 256,
  clientId: 256,
  heartBeat: SHORT,
  logName: 256,
  logLevel: SHORT,
  connectionId: 256,
  redirectAddress: 270,
  count: SHORT,
  loaderFactor: SHORT,
  command: SHORT,
  namespace: 64,
  customNamespaceId: 64,
  namespaceName: 256,
  namespaceShowName: 256,
  namespaceDesc: 256,
  show: SHORT,
  checkNamespaceIdExist: SHORT,
  dataId: 256,
  group: 128,
  tenant: 64,
  tag: DETAIL,
  md5: DETAIL,
  content: BY_SETTING,
  files: BY_SETTING,
  secret: 1_024,
  appName: 128,
  src_user: 256,
  config_tags: DETAIL,
  desc: DETAIL,
  use: DETAIL,
  effect: DETAIL,
  schema: 65_536,
  changeMessage: DETAIL,
  encryptedDataKey: DETAIL,
  promoteDetails: SHORT,
  beta: SHORT,
  'Listening-Configs': BY_SETTING,
  srcUser: 256,
  configTags: DETAIL,
  search: SEARCH,
  types: 256,
  configDetail: SEARCH,
  config_detail: SEARCH,
  all: SHORT,
  nid: SHORT,
  id: SHORT,
  // 1,000 IDs with commas.
  ids: 20_000,
  delType: SHORT,
  clone: SHORT,
  import: SHORT,
  export: SHORT,
  exportV2: SHORT,
  policy: SHORT,
  quota: SHORT,
  maxSize: SHORT,
  text: SEARCH,
  number: SHORT,
  // 255 octets, each of which may be written \DDD.
  name: 4 * 255,
  type: SHORT,
  client: 64,
  tcp: SHORT,
  typed: SHORT,
  skip: SHORT,
  forward: SHORT,
  limit: SHORT,
  notAskedFor: SHORT,
  before: SHORT,
  at: SHORT,
  extraName: 63,
  exceptNamespaceId: 64,
  queryHolders: SHORT,
  cairnImport: SHORT,
  minutes: SHORT,
  clientEncrypts: SHORT,
  keyword: 270,
  address: 270,
  // An OpenID provider adds these two to the console's URL.
  state: 1_024,
  scope: 1_024,
  for: SHORT,
}

/** All request parameter names that the server reads. Others are ignored. */
export type ParamName = keyof typeof LENGTHS

/** Maximum length of each parameter in characters. Longer values are rejected without parsing. */
export const PARAM_LENGTH_MAX: Readonly<Record<ParamName, number>> = LENGTHS

/** Parameter names as a map, which is faster than an object for strings sliced from a request. */
const NAMES: ReadonlyMap<string, ParamName> = new Map(
  Object.keys(PARAM_LENGTH_MAX)
    .filter((name) => isParamName(name))
    .map((name) => [name, name]),
)

/** Returns the text as a parameter name, or undefined if the server reads no such parameter. */
export function paramNameOf(text: string): ParamName | undefined {
  return NAMES.get(text)
}

function isParamName(name: string): name is ParamName {
  return Object.hasOwn(PARAM_LENGTH_MAX, name)
}
