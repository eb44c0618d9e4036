// Settings of the property tests (fast-check). Without a seed in the environment every run tests the same values.
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.HOLDFAST_TEST_SEED ?? 1) });
