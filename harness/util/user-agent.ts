/** holdfast sends this User-Agent with every API request, so that administrators can find its requests in the audit log. */
export const USER_AGENT = 'holdfast';
