// The parts of @kubernetes/client-node that calls.ts loads on demand. Loading the library itself that way would bundle all its API groups.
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
