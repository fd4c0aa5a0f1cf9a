using System.Text.Json;

namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Wraps a store and records the versions that the transactions of an async flow write. Derived classes inject bugs by changing requests.</summary>
internal class RecordingStore(IVersionedStore store) : IVersionedStore
{
    private static readonly AsyncLocal<Dictionary<string, long>?> Written = new();

    public JsonSerializerOptions SerializerOptions => store.SerializerOptions;

    public TimeProvider TimeProvider => store.TimeProvider;

    /// <summary>Starts recording the writes of the current async flow.</summary>
    public static Dictionary<string, long> StartRecording()
    {
        var written = new Dictionary<string, long>(StringComparer.Ordinal);
        Written.Value = written;
        return written;
    }

    public async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        // Yield so that flows interleave even if the store completes synchronously.
        await Task.Yield();
        var changed = Change(request);
        var innerReply = await store.ExecuteAsync(changed, cancellationToken);
        var reply = Change(request, innerReply);
        if (reply.Succeeded && Written.Value is { } written)
        {
            var putEntries = request.Then.Zip(reply.Replies)
                .Where(pair => pair.First.Kind == OperationKind.Put)
                .Select(pair => pair.Second.Entry!);
            foreach (var entry in putEntries)
                written[entry.Key] = entry.Version;
        }

        return reply;
    }

    public ISequence Sequence(string name, SequenceOptions? options = null) => store.Sequence(name, options);

    protected virtual TransactionRequest Change(TransactionRequest request) => request;

    protected virtual TransactionReply Change(TransactionRequest request, TransactionReply reply) => reply;
}
