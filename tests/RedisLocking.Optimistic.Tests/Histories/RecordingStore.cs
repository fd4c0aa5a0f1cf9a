using System.Text.Json;

namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Wraps a store and records the versions that the transactions of an async flow write. Derived classes inject bugs by changing requests.</summary>
internal class RecordingStore(IVersionedStore store) : IVersionedStore
{
    private static readonly AsyncLocal<Dictionary<string, long>?> WrittenVersions = new();

    public JsonSerializerOptions SerializerOptions => store.SerializerOptions;

    public TimeProvider TimeProvider => store.TimeProvider;

    public virtual IStoreHistory History => store.History;

    /// <summary>Starts recording the writes of the current async flow, and returns the dictionary that receives the version written for each key.</summary>
    public static Dictionary<string, long> StartRecording()
    {
        var writtenVersions = new Dictionary<string, long>(StringComparer.Ordinal);
        WrittenVersions.Value = writtenVersions;
        return writtenVersions;
    }

    public async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        // Yield so that flows interleave even if the store completes synchronously.
        await Task.Yield();
        var reply = await store.ExecuteAsync(RewriteRequest(request), cancellationToken);
        if (reply.Succeeded && WrittenVersions.Value is { } writtenVersions)
        {
            var putEntries = request.Then.Zip(reply.Replies)
                .Where(pair => pair.First.Kind == OperationKind.Put)
                .Select(pair => pair.Second.Entry!);
            foreach (var entry in putEntries)
                writtenVersions[entry.Key] = entry.Version;
        }

        return reply;
    }

    public ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default) =>
        store.ReadRangeAsync(request, cancellationToken);

    public ISequence Sequence(string name, SequenceOptions? options = null) => store.Sequence(name, options);

    /// <summary>Returns the request to send to the wrapped store.</summary>
    protected virtual TransactionRequest RewriteRequest(TransactionRequest request) => request;
}
