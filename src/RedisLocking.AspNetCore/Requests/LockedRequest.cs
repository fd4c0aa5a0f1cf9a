using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.AspNetCore.Responses;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>
/// Tracks the locks of one request. The request first acquires the locks for its raw values, so that middleware and model binding run under them. If
/// the handler receives different values, the request also acquires their locks before the handler runs.
/// </summary>
internal sealed class LockedRequest : RunningRequest, ILockLeaseFeature
{
    private readonly HttpContext _context;
    private readonly RequestValues _values;
    private readonly RequestLocker _locker;
    private TimeSpan _wait;
    private Stack<AbortOnLoss>? _aborts;
    private HeldResponse? _response;
    private long _grantedAt;
    private bool _isBound;

    /// <exception cref="UnusableRequestException">The body is invalid, and model binding can't provide the lock name either.</exception>
    /// <exception cref="LockTemplateValueException">A value is missing or invalid, and model binding can't provide it either.</exception>
    public LockedRequest(HttpContext context, EndpointLock endpointLock, RequestValues values, RequestLocker locker)
        : base(endpointLock.DisplayName, locker.Logger)
    {
        _context = context;
        _values = values;
        _locker = locker;
        _wait = endpointLock.Policy.Wait;
        Lock = endpointLock;
        Policy = endpointLock.Policy;
        IsFenced = endpointLock.IsFenced;
        Transactions = locker.TransactionsOf(context);
        MayGetLease = endpointLock.Names.IsChecked;
        Names = endpointLock.Names.Guess(values); // Null if model binding must first provide a value that is missing or invalid.
    }

    public EndpointLock Lock { get; }

    /// <summary>Whether the request is rejected unless model binding provides a value.</summary>
    public bool NeedsBinder => Names is null && MayGetLease;

    /// <summary>Whether a value couldn't be read or must not be missing, and model binding hasn't provided it yet.</summary>
    public bool IsWaitingForBinder => IsCheckPending && (Names is null || _values.Unreadable is not null);

    /// <summary>Whether the bound arguments must still be checked. The handler can't have run in that case.</summary>
    public bool IsCheckPending => !_isBound && MayGetLease;

    /// <summary>Whether application code, such as a constructor, used the injected lease before model binding could provide the lock name.</summary>
    public bool WasLeaseUsedTooEarly { get; private set; }

    public bool IsRefused { get; private set; }

    /// <summary>The model state of an action or a Razor Page. Null for other endpoints, and before model binding.</summary>
    public ModelStateDictionary? ModelState { get; private set; }

    ILockLease? ILockLeaseFeature.Lease => LeaseOfHandler;

    public static LockedRequest? Of(HttpContext? context) => context?.Features.Get<ILockLeaseFeature>() as LockedRequest;

    /// <summary>Checks the bound arguments before the handler runs, and acquires any missing lock. Returns null if the handler can run.</summary>
    public static ValueTask<Refusal?> CheckAsync(HttpContext context, BoundArguments arguments) =>
        Of(context) is { MayGetLease: true } request ? request.CheckAsync(arguments) : default;

    /// <summary>Gets the lease behind an injected <see cref="ILockLease"/>, or null if the request holds no lock.</summary>
    public ILockLease? GetInjectedLease()
    {
        if (LeaseOfHandler is null && IsWaitingForBinder)
            WasLeaseUsedTooEarly = true;
        return LeaseOfHandler;
    }

    /// <summary>Rejects a request that failed before its arguments were checked. Returns null if the values of its locks aren't the cause.</summary>
    public Refusal? RejectUnbound()
    {
        try
        {
            if (WasLeaseUsedTooEarly && _values.Unreadable is { } unreadable)
                return Reject(UnusableRequest.Of(unreadable)!);

            Lock.Names.Name(_values);
            return null;
        }
        catch (Exception failure) when (UnusableRequest.Of(failure) is { } unusable)
        {
            return Reject(unusable);
        }
    }

    /// <summary>Applies the result of an acquire attempt. Returns the rejection, or null if the request can continue.</summary>
    public Refusal? Note(RequestAttempt attempt)
    {
        if (attempt.Lease is not { } lease)
            return Stop(attempt.Refusal);

        if (_wait > TimeSpan.Zero)
            _wait = attempt.Waited < _wait ? _wait - attempt.Waited : TimeSpan.Zero;
        if (Lock.Policy.WhenLost == WhenLost.Abort)
            (_aborts ??= []).Push(new AbortOnLoss(_context, lease));
        Hold(Names!, lease);
        return null;
    }

    /// <summary>Runs the endpoint. The end of the response is deferred until the locks are released.</summary>
    public Task RunAsync(RequestDelegate next)
    {
        _grantedAt = _locker.Time.GetTimestamp();
        _response = HeldResponse.HoldEndOf(_context, _locker.Time);
        _context.Features.Set<ILockLeaseFeature>(this);
        return RunAsync(() => next(_context));
    }

    protected override async ValueTask ReleaseAsync(ILockLease? lease)
    {
        _response!.OnEndpointReturned();
        while (_aborts?.TryPop(out var abort) is true)
            await abort.DisposeAsync().ConfigureAwait(false);

        var release = lease is null ? Task.CompletedTask : _locker.ReleaseAsync(lease, Lock.Tags, _grantedAt);
        if (OpenRelease.Of(_context) is { } open)
            open.Answered = release;
        else
            await release.ConfigureAwait(false);

        _context.Features.Set<ILockLeaseFeature>(null); // An error page that re-executes the pipeline doesn't hold the lock.
        await _response.LetGoAsync().ConfigureAwait(false);
    }

    private ValueTask<Refusal?> CheckAsync(BoundArguments arguments)
    {
        _isBound = true;
        ModelState = arguments.ModelState;
        try
        {
            var hasChanged = Lock.Names.Correct(_context, _values, arguments);
            return hasChanged || NeedsBinder ? AcquireMissingLocksAsync(Lock.Names.Name(_values)) : default;
        }
        catch (Exception failure) when (UnusableRequest.Of(failure) is { } unusable)
        {
            return new(Reject(unusable));
        }
    }

    private async ValueTask<Refusal?> AcquireMissingLocksAsync(RequestNames names)
    {
        var guessed = Names ?? new RequestNames(Lock.Names.Rules);
        LockName[] missing = [.. names.Current.Except(guessed.All)];
        names.Succeed(guessed);
        if (missing.Length == 0)
        {
            Hold(names, added: null);
            return null;
        }

        // Requests wait for locks in name order. Waiting for a name that sorts before a held one could cause a deadlock.
        var isInOrder = missing.All(name => guessed.All.All(held => NameOrder.Compare(held.Value, name.Value) < 0));
        var attempt = await _locker.AcquireAsync(_context, Lock, missing, isInOrder ? _wait : TimeSpan.Zero).ConfigureAwait(false);
        if (attempt.Lease is not { } lease)
            return Stop(attempt.Refusal);

        Names = names;
        Note(attempt);
        await BeforeHandlerAsync(_context.RequestAborted).ConfigureAwait(false);

        // The transaction of a fenced endpoint begins before model binding, so it must be fenced by the new lease too.
        if (IsFenced && TransactionOfFlow is { } transaction)
            await transaction.DependOnAsync(lease, Lock.Policy.CanGuard(), _context.RequestAborted).ConfigureAwait(false);
        return null;
    }

    private Refusal? Reject(UnusableRequest unusable) => Stop(_locker.Invalid(Lock, unusable));

    // Prevents further acquisitions. The rejection is null if the lock store is unavailable and the policy is to proceed.
    private Refusal? Stop(Refusal? refusal)
    {
        MayGetLease = false;
        IsRefused = refusal is not null;
        if (IsRefused)
            PendingAnswer.Of(_context)?.Discard();
        return refusal;
    }
}
