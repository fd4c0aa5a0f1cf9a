using Microsoft.Extensions.Logging;

namespace RedisLocking.AspNetCore.Diagnostics;

/// <summary>All log messages of this package. The ids are stable, because alerts may use them. No message contains the name of a lock. The provider logs it.</summary>
internal static partial class RequestLog
{
    private const string LockInHandler = "Take the lock in the event handler with locks.Mutex(name).TryAcquireAsync(), or send a [Locked] request from it";

    [LoggerMessage(1, LogLevel.Debug, "A request to {Route} is refused: somebody else holds its lock")]
    public static partial void Refused(this ILogger logger, string route);

    [LoggerMessage(2, LogLevel.Warning, "A request to {Route} is refused: it is unknown whether its lock is free")]
    public static partial void RefusedUnavailable(this ILogger logger, string route, Exception failure);

    [LoggerMessage(3, LogLevel.Warning, "A request to {Route} is served without its lock, as its policy '{Policy}' says: it is unknown whether the lock is free")]
    public static partial void Proceeds(this ILogger logger, string route, string policy, Exception failure);

    [LoggerMessage(4, LogLevel.Debug, "A request to {Route} is refused with {StatusCode}: {Why}")]
    public static partial void RefusedInvalid(this ILogger logger, string route, int statusCode, string why);

    [LoggerMessage(5, LogLevel.Debug, "The client cancelled a request to {Route} while it waited for its lock")]
    public static partial void GivenUp(this ILogger logger, string route);

    [LoggerMessage(6, LogLevel.Warning, "The lock of a request to {Route} could not be released. The request is answered anyway")]
    public static partial void ReleaseFailed(this ILogger logger, string route, Exception failure);

    [LoggerMessage(7, LogLevel.Warning, "The lease of a request to {Route} was lost before the request ended")]
    public static partial void Lost(this ILogger logger, string route);

    [LoggerMessage(8, LogLevel.Error, "The endpoints have changed. {Mistake}")]
    public static partial void WrongEndpoint(this ILogger logger, string mistake);

    [LoggerMessage(9, LogLevel.Warning, "The answer of a request to {Route} is sent, but could not be stored. If its client sends the request again, it runs again")]
    public static partial void AnswerNotKept(this ILogger logger, string route, Exception failure);

    [LoggerMessage(10, LogLevel.Warning, "The answer of a request to {Route} is dropped: the request lost its lock, and another one with its key may have begun")]
    public static partial void AnswerOutdated(this ILogger logger, string route);

    [LoggerMessage(11, LogLevel.Warning, "A request to {Route} runs although an earlier one may have run, as its policy '{Policy}' says: the store of the answers does not answer")]
    public static partial void ProceedsWithoutRecord(this ILogger logger, string route, string policy, Exception failure);

    [LoggerMessage(12, LogLevel.Warning, "The stored answer of a request to {Route} cannot be read. A process with another version may have written it")]
    public static partial void AnswerUnreadable(this ILogger logger, string route, Exception failure);

    [LoggerMessage(13, LogLevel.Warning, "The answer of a request to {Route} is dropped: the request was aborted. If its client sends the request again, it runs again")]
    public static partial void AnswerAborted(this ILogger logger, string route);

    [LoggerMessage(14, LogLevel.Warning, "The answer of a request to {Route} is dropped: it was cut off, by a timeout or a swallowed exception")]
    public static partial void AnswerCutOff(this ILogger logger, string route);

    [LoggerMessage(15, LogLevel.Warning, "Answers that are stored in the {Store} are never replayed, because it is not the IAnswerStore. Add: services.AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<{Store}>())")]
    public static partial void StoreUnread(this ILogger logger, string store);

    [LoggerMessage(16, LogLevel.Warning, "Middleware failed after the answer of a request to {Route} was stored, so a repeated request gets 410. If that middleware commits, call app.UseIdempotency() and app.UseLocking() before it")]
    public static partial void AnswerWithdrawn(this ILogger logger, string route);

    [LoggerMessage(17, LogLevel.Warning, "Several endpoints with the route {Route} look alike, so one may replay the answer of another. Give each a name with WithName(…)")]
    public static partial void TwinsLookAlike(this ILogger logger, string route);

    [LoggerMessage(18, LogLevel.Warning, "A request to {Route} is refused: its transaction lost a lock, or its database failed")]
    public static partial void TransactionFailed(this ILogger logger, string route, Exception failure);

    [LoggerMessage(19, LogLevel.Warning, "The answer of {Route} is not in the commit of its fenced message {Message}, so a repeated request may run it again after a crash. Make the [Idempotent] endpoint [Fenced] too")]
    public static partial void AnswerBesideCommit(this ILogger logger, string route, string message);

    [LoggerMessage(20, LogLevel.Warning,
        "Some placeholders match no handler input of a known type. Check their spelling, because a misspelled placeholder acquires no lock. "
        + "If the spelling is correct, equal values such as 7 and 07 might acquire different locks: {Placeholders}. {Advice}. "
        + "Alternatively, add a route constraint, or add the trim modifier if the value is a string")]
    public static partial void UnknownTypes(this ILogger logger, string placeholders, string advice);

    [LoggerMessage(21, LogLevel.Warning, $"The page {{Page}} is interactive, so its lock attributes do not cover its clicks and forms. {LockInHandler}")]
    public static partial void PageIsInteractive(this ILogger logger, string page);

    [LoggerMessage(22, LogLevel.Warning,
        $"If the router or a child makes the page {{Page}} interactive, its lock attributes do not cover its clicks and forms. {LockInHandler}. "
        + "If the page and its children are static, say so with @attribute [ExcludeFromInteractiveRouting]")]
    public static partial void PageMayBeInteractive(this ILogger logger, string page);

    [LoggerMessage(23, LogLevel.Warning,
        "A request to {Route} had no value for {Placeholder} and succeeded without that lock. Check that the placeholder refers to the value that "
        + "the handler uses. If valid requests can omit the value, add it to OptionalValues in [Locked]")]
    public static partial void SucceededWithoutValue(this ILogger logger, string route, string placeholder);

    [LoggerMessage(24, LogLevel.Warning, "The bodies of these handlers have no such property: {Placeholders}. A placeholder needs the name that JSON has")]
    public static partial void NotInModel(this ILogger logger, string placeholders);

    [LoggerMessage(25, LogLevel.Warning, "A form that was sent to {Route} is refused with 413. Raise IdempotencyPolicy.MaxRequestBytes, which is {MaxBytes}")]
    public static partial void FormTooLarge(this ILogger logger, string route, int maxBytes);

    [LoggerMessage(26, LogLevel.Warning,
        "{Route} takes its lock before it looks for a stored answer, so a repeated request can get 409. Call app.UseIdempotency() before app.UseLocking()")]
    public static partial void LockedBeforeReplay(this ILogger logger, string route);

    [LoggerMessage(27, LogLevel.Error, "{Mistake}")]
    public static partial void Unprotected(this ILogger logger, string mistake);

    [LoggerMessage(28, LogLevel.Information,
        "These values name their locks as they are sent, because what their handlers get cannot be seen: {Placeholders}. "
        + "That matters if a model or a binder changes them. {Advice}")]
    public static partial void Unchecked(this ILogger logger, string placeholders, string advice);

    [LoggerMessage(29, LogLevel.Warning,
        "No request to {Route} has had a value for {Placeholder} yet, and one has succeeded without a key. Check that Key names what clients send")]
    public static partial void SucceededWithoutKey(this ILogger logger, string route, string placeholder);

    [LoggerMessage(30, LogLevel.Error,
        "ForRoute(\"{Route}\") seems only to show a form, but its lock or key needs what is sent. Choose the route to which the form is sent")]
    public static partial void OnlyShowsForm(this ILogger logger, string route);

    [LoggerMessage(31, LogLevel.Warning,
        "An earlier start of this application kept its idempotent answers outside of Redis, with AddFencing or another IAnswerStore. They are "
        + "not found any more, so a repeat of such a request runs again. To prevent that, keep that store until its answers have expired")]
    public static partial void AnswersLeftBehind(this ILogger logger);

    [LoggerMessage(32, LogLevel.Debug, "Redis could not be asked whether an earlier start kept its idempotent answers elsewhere")]
    public static partial void AnswersNotCompared(this ILogger logger, Exception failure);

    [LoggerMessage(33, LogLevel.Warning, "A request is answered with 503, because it has lost its lock or could not ask for it")]
    public static partial void EndedUnavailable(this ILogger logger, Exception failure);

    [LoggerMessage(34, LogLevel.Warning,
        "No request to {Route} has had an Idempotency-Key yet, and one has succeeded without it, so a repeat would run again. Let clients send the "
        + "header, or name another place with Key. To refuse such requests, set RequireKey = true in [Idempotent]")]
    public static partial void SucceededWithoutHeader(this ILogger logger, string route);
}
