// Re-exports the parts of @kubernetes/client-node that calls.ts imports dynamically. A dynamic import of the library itself would bundle
// all its API groups.
export {
  AdmissionregistrationV1Api,
  ApiregistrationV1Api,
  AppsV1Api,
  AuthorizationV1Api,
  BatchV1Api,
  CoreV1Api,
  createConfiguration,
  DiscoveryV1Api,
  ResponseContext,
  ServerConfiguration,
  wrapHttpLibrary,
} from '@kubernetes/client-node';
