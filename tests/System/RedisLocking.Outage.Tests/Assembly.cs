// Each test already runs many applications concurrently.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
