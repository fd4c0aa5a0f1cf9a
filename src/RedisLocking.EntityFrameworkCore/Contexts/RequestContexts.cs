using System.Runtime.CompilerServices;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Notifies the contexts that a request has used when that request completes.</summary>
/// <remarks>The references are weak, because a leader can run for days, and use any number of contexts that it never disposes.</remarks>
internal sealed class RequestContexts
{
    private const int MinCleanupCount = 64;

    private static readonly ConditionalWeakTable<RunningRequest, RequestContexts> ByRequest = [];

    private readonly HashSet<WeakReference<ContextRequests>> _contexts = [];

    // The collected contexts are removed whenever the count has doubled, so that the average cost of adding one is constant.
    private int _cleanupCount = MinCleanupCount;
    private bool _isSubscribed;

    public static void Add(RunningRequest request, WeakReference<ContextRequests> context) =>
        ByRequest.GetOrAdd(request, static _ => new RequestContexts()).AddCore(request, context);

    public static void Remove(RunningRequest request, WeakReference<ContextRequests> context)
    {
        if (!ByRequest.TryGetValue(request, out var used))
            return;

        lock (used._contexts)
            used._contexts.Remove(context);
    }

    private void AddCore(RunningRequest request, WeakReference<ContextRequests> context)
    {
        lock (_contexts)
        {
            if (_contexts.Count >= _cleanupCount)
            {
                _contexts.RemoveWhere(static reference => !reference.TryGetTarget(out _));
                _cleanupCount = Math.Max(MinCleanupCount, 2 * _contexts.Count);
            }

            _contexts.Add(context);
            if (!_isSubscribed)
                request.OnCompleting(() => Notify(request));
            _isSubscribed = true;
        }
    }

    private void Notify(RunningRequest request)
    {
        // A context calls this class while it holds its own lock, so it must not be notified under the lock of the set.
        WeakReference<ContextRequests>[] references;
        lock (_contexts)
            references = [.. _contexts];

        foreach (var reference in references)
        {
            if (reference.TryGetTarget(out var context))
                context.OnRequestCompleting(request);
        }
    }
}
