// Returns the HTTP status of an error from the Docker Engine client. Docker answers 304 if an object is already in the requested state, 404
// if it is not found, and 409 for a conflict such as killing a stopped container.

export function httpStatusOfError(thrown: unknown): number | undefined {
  const status = thrown instanceof Error && 'statusCode' in thrown ? thrown.statusCode : undefined;
  return typeof status === 'number' ? status : undefined;
}
