using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers;

/// <summary>All diagnostics. docs/analyzers.md has a section for each.</summary>
internal static class Rules
{
    /// <summary>The advice of RL0006 for an endpoint or an action.</summary>
    public const string SayDisableLocking = "use [DisableLocking] or DisableLocking() here";

    // A test compares the address with ProjectAddress in Directory.Build.props.
    private const string Page = "https://github.com/redislocking/redislocking/blob/main/docs/analyzers.md";

    public static readonly DiagnosticDescriptor InvalidTemplate = Make(
        "RL0001",
        "A lock template that cannot be read",
        "{0}",
        DiagnosticSeverity.Error,
        "An invalid template prevents the application from starting.");

    public static readonly DiagnosticDescriptor UnknownPlaceholder = Make(
        "RL0002",
        "A placeholder that nothing gives a value",
        "{0} {1}",
        DiagnosticSeverity.Warning,
        "No parameter, property or route segment has this name. The application does not start, or refuses every request.");

    public static readonly DiagnosticDescriptor UnreleasedLease = Make(
        "RL0003",
        "A lease that is never released",
        "The lease of this {0} is {1}, so the lock stays held until the process ends; write 'await using var lease = await …', or run the work with RunAsync",
        DiagnosticSeverity.Warning,
        "A lease is renewed until it is disposed or released.");

    public static readonly DiagnosticDescriptor UncheckedLease = Make(
        "RL0004",
        "A lease that may be null is not checked",
        "TryAcquireAsync returns null if another caller holds the lock, and {0}; check the result for null, or call AcquireAsync, which throws instead",
        DiagnosticSeverity.Warning,
        "'await using' accepts null, so without a check the work runs even if the lock was not taken.");

    public static readonly DiagnosticDescriptor UnfencedWrite = Make(
        "RL0005",
        "A write under a lock that a late holder can repeat",
        "{0} writes under a lease that is not checked, so a holder that was paused for longer than the TTL also writes; guard the transaction (SqlFence.GuardAsync), send lease.FencingToken with the write, or call lease.ThrowIfLost() right before it",
        DiagnosticSeverity.Info,
        "A lock cannot stop a paused holder that continues after its lease has ended. The resource can, if it checks the fencing token.",
        isEnabled: false);

    public static readonly DiagnosticDescriptor LockedGet = Make(
        "RL0006",
        "A GET that takes a lock",
        "{0} is a GET and takes a lock, so concurrent readers get 409; lock only requests that change something, and {1}",
        DiagnosticSeverity.Info,
        "Browsers, proxies and crawlers may repeat or prefetch a GET.");

    public static readonly DiagnosticDescriptor LockedPageHandler = Make(
        "RL0007",
        "A lock attribute on the handler of a Razor Page",
        "{0} cannot have its own lock, and cannot disable the lock of the page; put [Locked] on the page model, and list the methods that take the lock: Methods = [\"POST\"]",
        DiagnosticSeverity.Warning,
        "The application does not start, because ASP.NET Core chooses the handler of a page only after the lock was taken.");

    public static readonly DiagnosticDescriptor OldCall = Make(
        "RL0008",
        "A call of an old lock library that has a counterpart",
        "This call of {0} takes a lock of RedisLocking, and can be {1}",
        DiagnosticSeverity.Info,
        "The adapters keep old calls working. Direct calls also have fencing tokens.");

    public static readonly DiagnosticDescriptor UnreadAttribute = Make(
        "RL0009",
        "An attribute that nothing reads",
        "Nothing reads [{0}] on {1}; {2}",
        DiagnosticSeverity.Warning,
        "RedisLocking reads [Locked] and [Fenced] on endpoints and on requests of MediatR, and [Idempotent] on endpoints. In other places they have no effect.");

    public static readonly DiagnosticDescriptor MissingRegistration = Make(
        "RL0010",
        "An attribute without its registration",
        "Nothing is registered that gives {0} its effect on {1}; {2}",
        DiagnosticSeverity.Warning,
        "Without the registration, the application does not start, refuses the request, or runs it unprotected.");

    public static readonly DiagnosticDescriptor OtherSpelling = Make(
        "RL0011",
        "A value that a template spells differently",
        "{0} spells this {1} differently, so it does not take the same lock; write {2} in the string of LockName.Format",
        DiagnosticSeverity.Warning,
        "A lock that is taken by hand and the lock of an attribute exclude each other only if their names are equal.");

    public static readonly DiagnosticDescriptor MissingInterpolation = Make(
        "RL0012",
        "A lock name has a placeholder but isn't an interpolated string",
        "The placeholder '{0}' isn't replaced with a value, so all callers acquire the same lock; write $ before the string",
        DiagnosticSeverity.Warning,
        "Only templates, such as the argument of [Locked], have placeholders. A string that is converted to LockName is used as is.");

    private static DiagnosticDescriptor Make(string id, string title, string message, DiagnosticSeverity severity, string description, bool isEnabled = true) =>
        new(id, title, message, "RedisLocking", severity, isEnabled, description, $"{Page}#{id.ToLowerInvariant()}");
}
