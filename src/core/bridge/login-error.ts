import { CairnError } from '../../kernel/errors.ts'

/** The remote registry denied a request because the bridge's user could not log in. */
export class RemoteLoginError extends CairnError {}
