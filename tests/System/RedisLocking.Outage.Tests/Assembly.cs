using Xunit.Sdk;
using Xunit.v3;

// Each test already runs many applications concurrently.
[assembly: Parallelization(Mode = ParallelMode.None)]
