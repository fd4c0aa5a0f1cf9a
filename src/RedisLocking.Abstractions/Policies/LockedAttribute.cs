namespace RedisLocking;

/// <summary>
/// Runs the endpoint or the request only while it holds these locks: <c>[Locked("register:{body:email|lower}")]</c> on an
/// endpoint, <c>[Locked("register:{Email|lower}")]</c> on a MediatR request.
/// </summary>
/// <remarks>
/// <c>builder.AddRedisLocks()</c> makes it work on endpoints and MediatR requests. Other messages must run through
/// <see cref="IMessageLocks"/>. On an ordinary method the attribute takes no lock. A template with wrong syntax stops the start of the host.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Method)]
public sealed class LockedAttribute : Attribute
{
    /// <summary>
    /// Runs the endpoint or message under these locks: <c>[Locked("order:{id}")]</c>. By default it does not wait: if a lock is taken, an endpoint
    /// answers 409, and a message throws <see cref="LockConflictException"/>. On an ordinary method the attribute takes no lock.
    /// </summary>
    /// <param name="templates">
    /// One or more templates in the syntax of <see cref="LockTemplate"/>. The locks are taken in the order of their
    /// names, all or none. If two templates produce the same name, that lock is taken once.
    /// </param>
    public LockedAttribute(params string[] templates)
    {
        ArgumentNullException.ThrowIfNull(templates);
        Templates = Array.AsReadOnly([.. templates]);
    }

    /// <summary>The templates as they were written.</summary>
    public IReadOnlyList<string> Templates { get; }

    /// <summary>The name of a policy in <see cref="LockPolicies"/>.</summary>
    /// <value>Default: null, which uses <see cref="LockPolicies.Default"/>.</value>
    public string? Policy { get; set; }

    /// <summary>How the locks are held. Overrides the policy's <see cref="LockPolicy.Mode"/>.</summary>
    /// <value>Default: not set, the policy's value applies. Cannot be combined with <see cref="Permits"/>.</value>
    public LockMode Mode
    {
        get => OwnMode ?? LockMode.Exclusive;
        set => OwnMode = value;
    }

    /// <summary>Makes the locks semaphores with this number of permits. Overrides the policy's <see cref="LockPolicy.Permits"/>.</summary>
    /// <value>1 to 1,000,000. 0 means no semaphore. Default: not set, the policy's value applies. Cannot be combined with <see cref="Mode"/>.</value>
    public int Permits
    {
        get => OwnPermits ?? 0;
        set => OwnPermits = value;
    }

    /// <summary>How long to wait for the locks, in milliseconds. Overrides the policy's <see cref="LockPolicy.Wait"/>.</summary>
    /// <value>
    /// 0 or more. -1 waits until the locks are free. Default: not set, the policy's value applies. <see cref="Wait"/>
    /// returns the value that was set.
    /// </value>
    public int WaitMilliseconds
    {
        get => (int)(Wait?.TotalMilliseconds ?? 0);
        set => Wait = TimeSpan.FromMilliseconds(value);
    }

    /// <summary>The TTL of the leases, in milliseconds. Overrides the policy's <see cref="LockPolicy.Ttl"/>.</summary>
    /// <value>100 to 86,400,000 (24 h). Default: not set, the policy's value applies. <see cref="Ttl"/> returns the value that was set.</value>
    public int TtlMilliseconds
    {
        get => (int)(Ttl?.TotalMilliseconds ?? 0);
        set => Ttl = TimeSpan.FromMilliseconds(value);
    }

    /// <summary>How long the locks stay taken after their grant, in milliseconds. Overrides the policy's <see cref="LockPolicy.MinHold"/>.</summary>
    /// <value>0 to 86,400,000 (24 h). Default: not set, the policy's value applies.</value>
    public int MinHoldMilliseconds
    {
        get => (int)(OwnMinHold?.TotalMilliseconds ?? 0);
        set => OwnMinHold = TimeSpan.FromMilliseconds(value);
    }

    /// <summary>What happens if the request has no value for a placeholder. Overrides the policy's <see cref="LockPolicy.WhenValueIsMissing"/>.</summary>
    /// <value>Default: not set, the policy's value applies.</value>
    public WhenValueIsMissing WhenValueIsMissing
    {
        get => OwnWhenValueIsMissing ?? WhenValueIsMissing.Reject;
        set => OwnWhenValueIsMissing = value;
    }

    /// <summary>
    /// The placeholders that a valid request might have no value for, without braces and modifiers: <c>OptionalValues = ["cookie:basket"]</c>.
    /// Such a request runs without the locks that need the value, regardless of <see cref="WhenValueIsMissing"/>, and no warning is logged.
    /// </summary>
    /// <value>Default: null, which makes no value optional. Each entry must match a placeholder of <see cref="Templates"/>.</value>
    public string[]? OptionalValues { get; set; }

    /// <summary>Whether a browser that meets a conflict gets the page with its form again. The handler of the page does not run.</summary>
    /// <value>Default: false, which shows an error page. Only for a Razor Page or a Blazor page.</value>
    public bool ShowConflictInForm { get; set; }

    /// <summary>
    /// The property of a wrapper that has the message inside of it: <c>[Locked(Inner = nameof(Command))]</c>. The wrapper takes the locks of that
    /// message with its policy, and the message then runs under them.
    /// </summary>
    /// <value>Default: null. Only for messages, and it cannot be combined with a template or another setting.</value>
    public string? Inner { get; set; }

    /// <summary>The HTTP methods whose requests take the lock, on an endpoint that serves several: <c>Methods = ["POST"]</c>.</summary>
    /// <value>
    /// Default: null, every method. Exceptions are a Razor Page and a Blazor page whose lock needs the form, which a GET does not have, and a SignalR
    /// hub, whose connection takes the lock once. <c>GET</c> includes <c>HEAD</c>. Not for MediatR requests.
    /// </value>
    public string[]? Methods { get; set; }

    /// <summary>
    /// Whether the request may run under a lock that the current async flow already holds. This concerns MediatR requests
    /// that another request's handler sends. An endpoint never runs inside another locked flow.
    /// </summary>
    /// <value>
    /// Default: false, which refuses such a request with an explanation, because it would wait for itself. If true, a
    /// reader also runs under the writer's lease. A writer does not run under a reader's lease.
    /// </value>
    public bool ShareHeld { get; set; }

    internal LockMode? OwnMode { get; private set; }

    internal int? OwnPermits { get; private set; }

    internal TimeSpan? OwnMinHold { get; private set; }

    internal WhenValueIsMissing? OwnWhenValueIsMissing { get; private set; }

    /// <summary>The value of <see cref="WaitMilliseconds"/>, or null if it was not set.</summary>
    public TimeSpan? Wait { get; private set; }

    /// <summary>The value of <see cref="TtlMilliseconds"/>, or null if it was not set.</summary>
    public TimeSpan? Ttl { get; private set; }
}
