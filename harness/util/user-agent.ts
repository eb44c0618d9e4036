/** Of every request to the API, so that administrators find holdfast in the audit log. */
export const USER_AGENT = 'holdfast';
