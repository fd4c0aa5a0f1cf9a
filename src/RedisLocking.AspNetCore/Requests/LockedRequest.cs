using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Leases;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>
/// The locks of one request. It takes those of the values that it has sent, so that middleware and binders run under them. Those are a guess.
/// If the handler gets other values, the request also takes their locks before the handler runs.
/// </summary>
internal sealed class LockedRequest : LockLeaseFeature
{
    private readonly HttpContext _context;
    private readonly RequestValues _values;
    private readonly RequestAcquirer _acquirer;
    private TimeSpan _wait;
    private Stack<AbortOnLoss>? _aborts;

    /// <exception cref="UnusableRequestException">The request names no lock, and no binder could change that.</exception>
    /// <exception cref="LockTemplateValueException">The same, because of one value.</exception>
    public LockedRequest(HttpContext context, EndpointLock endpointLock, RequestValues values, RequestAcquirer acquirer, RunningRequest running)
        : base(endpointLock.Locked)
    {
        (_context, _values, _acquirer, _wait) = (context, values, acquirer, endpointLock.Policy.Wait);
        (Lock, Running, MayGetLease) = (endpointLock, running, endpointLock.Names.IsChecked);
        running.Names = endpointLock.Names.Guess(values);
    }

    public EndpointLock Lock { get; }

    /// <summary>It has all leases of the request, also those that the handler does not get.</summary>
    public RunningRequest Running { get; }

    /// <summary>The single leases, for <see cref="ILockLeaseAccessor"/>. Empty if there is only one.</summary>
    public IReadOnlyList<ILockLease> Parts { get; private set; } = [];

    /// <summary>Null until the binder has found the values that seemed missing or unusable.</summary>
    public RequestNames? Names => Running.Names;

    /// <summary>Whether the request is refused unless the binder finds a value.</summary>
    public bool NeedsBinder => Names is null && MayGetLease;

    public override ILockLease? WithFormerNames => Running.Lease;

    public bool IsRefused { get; private set; }

    public static LockedRequest? Of(HttpContext? context) => context?.Features.Get<ILockLeaseFeature>() as LockedRequest;

    /// <summary>Call it between the binder and the handler. Returns null if the handler may run.</summary>
    public static ValueTask<Refusal?> CheckAsync(HttpContext context, BoundArguments arguments) =>
        Of(context) is { MayGetLease: true } request && (request.Lock.Names.Correct(request._values, arguments) || request.NeedsBinder)
            ? request.CorrectAsync()
            : default;

    /// <summary>Notes the result of an attempt to take locks. Returns null if the request may go on.</summary>
    public Refusal? Note(RequestAttempt attempt)
    {
        if (attempt.Lease is not { } lease)
            return Stop(attempt.Refusal);

        if (_wait > TimeSpan.Zero)
            _wait = attempt.Waited < _wait ? _wait - attempt.Waited : TimeSpan.Zero;
        if (Lock.Policy.WhenLost == WhenLost.Abort)
            (_aborts ??= []).Push(new AbortOnLoss(_context, lease));
        Running.Add(lease);
        ShowLease();
        return null;
    }

    /// <summary>Call it when the endpoint has returned.</summary>
    public async ValueTask StopAbortsAsync()
    {
        while (_aborts?.TryPop(out var abort) is true)
            await abort.DisposeAsync().ConfigureAwait(false);
    }

    private async ValueTask<Refusal?> CorrectAsync()
    {
        RequestNames names;
        try
        {
            names = Lock.Names.Name(_values);
        }
        catch (Exception failure) when (UnusableRequest.Of(failure) is { } unusable)
        {
            return Stop(_acquirer.Invalid(Lock, unusable));
        }

        var guessed = Names ?? new RequestNames(Lock.Policy.WhenValueIsMissing);
        LockName[] missing = [.. names.Current.Except(guessed.All)];
        names.Succeed(guessed);
        if (missing.Length == 0)
        {
            Running.Names = names;
            ShowLease();
            return null;
        }

        // All requests wait for locks in the order of their names. One that waited against that order could deadlock.
        var isInOrder = missing.All(name => guessed.All.All(held => NameOrder.Compare(held.Value, name.Value) < 0));
        var attempt = await _acquirer.AcquireAsync(_context, Lock, missing, isInOrder ? _wait : TimeSpan.Zero).ConfigureAwait(false);
        if (attempt.Lease is not { } lease)
            return Stop(attempt.Refusal);

        Running.Names = names;
        Note(attempt);

        // The transaction of a fenced endpoint begins before the binder.
        if (Running.IsFenced && TransactionFlow.Open is { } transaction)
            await transaction.DependOnAsync(lease, Lock.Policy.CanGuard(), _context.RequestAborted).ConfigureAwait(false);
        return null;
    }

    private void ShowLease()
    {
        if (Running.Lease is { } all)
            (Lease, Parts) = (Names!.ForHandler(all), all.Parts.Count > 1 ? all.Singles() : all.Parts);
    }

    // Without a refusal, the store is down and the policy is to proceed.
    private Refusal? Stop(Refusal? refusal)
    {
        (MayGetLease, IsRefused) = (false, refusal is not null);
        if (IsRefused)
            PendingAnswer.Of(_context)?.Discard();
        return refusal;
    }
}
