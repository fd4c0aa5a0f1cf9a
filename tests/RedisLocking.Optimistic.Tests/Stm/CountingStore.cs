using System.Text.Json;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Wraps a store to count requests and failed transactions, and to delay replies.</summary>
internal sealed class CountingStore(IVersionedStore store) : IVersionedStore
{
    private int _requests;
    private int _conflicts;

    public int Requests => _requests;

    public int Conflicts => _conflicts;

    /// <summary>Gets or sets a task that must complete before a reply is returned.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    public JsonSerializerOptions SerializerOptions => store.SerializerOptions;

    public TimeProvider TimeProvider => store.TimeProvider;

    public IStoreHistory History => store.History;

    public async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _requests);
        var reply = await store.ExecuteAsync(request, cancellationToken);
        if (!reply.Succeeded)
            Interlocked.Increment(ref _conflicts);
        await Gate;
        await Task.Yield();
        return reply;
    }

    public ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default) =>
        store.ReadRangeAsync(request, cancellationToken);

    public ISequence Sequence(string name, SequenceOptions? options = null) => store.Sequence(name, options);
}
