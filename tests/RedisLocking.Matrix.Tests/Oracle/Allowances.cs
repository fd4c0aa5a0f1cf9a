using Microsoft.Extensions.Logging;
using RedisLocking.Matrix.Tests.Applications;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Oracle;

/// <summary>All exceptions to the two invariants. Anything that is not listed here is a failure.</summary>
internal static class Allowances
{
    /// <summary>
    /// The refusals that released defaults force, although the application alone accepts the request. A rule gets the request and the value
    /// of the handler, which is null if it is missing.
    /// </summary>
    private static readonly (string Name, int[] Statuses, Func<RequestCell, string?, bool> Applies)[] Refusals =
    [
        ("a missing value under Reject", [400, 415], (request, value) => value is null && request.Endpoint.WhenMissing is WhenValueIsMissing.Reject),
        ("a brace or a control character", [400], (request, _) => OldCallsRefuse(request, Spelling.WithBrace, Spelling.WithControlCharacter)),
        ("a name that is too long", [400], (request, _) => OldCallsRefuse(request, Spelling.TooLong)),
        ("a body above MaxBodyBytes", [413],
            (request, _) => request.Carrier.IsLarge() && (!request.Application.IsRecommended || HidesArguments(request))),
        ("a value that is sent twice", [400],
            (request, value) => request.Carrier.IsTwice() && (request.Endpoint.Kind is not Kind.NumberList || value is null)),
        ("a body that the binder cannot read either", [400, 415], (request, value) => value is null && HasOddBody(request)),
        ("a body that cannot be read, where the arguments cannot be seen", [400, 415], (request, _) => HidesArguments(request) && request.Carrier.IsJson()),
    ];

    public static string? ForcedRefusal(RequestCell request, string? value, Answer answer) =>
        answer.Runs.Length > 0 || IsNeverRefused(request) ? null
        : Refusals.FirstOrDefault(one => one.Statuses.Contains(answer.Status) && one.Applies(request, value)).Name;

    /// <summary>Whether this failure of the start is the one that the docs of <c>ForRoute</c> promise.</summary>
    public static bool MayStopStart(ApplicationCell application, Exception failure) =>
        application.ForgetsSecondRoute && failure.Message.Contains("ForRoute", StringComparison.Ordinal);

    /// <summary>The line of the start that tells the user that this handler may run without its lock.</summary>
    public static LogLine? Notice(RequestCell request, StartLog log) =>
        log.About(request.Endpoint).OrderByDescending(line => line.Level).FirstOrDefault(line =>
            line.Level >= LogLevel.Warning
            || (ChangesHiddenValue(request) && line.Text.Contains(request.Endpoint.Placeholder, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Why a notice may take the place of the lock here, or null. Without this list, a warning for every endpoint would pass.</summary>
    public static string? ReasonForNotice(RequestCell request, LogLine notice) => request switch
    {
        { Application.ForgetsSecondRoute: true, Entrance: Entrance.SecondRoute } when notice.Level >= LogLevel.Error =>
            "a second route that ForRoute does not name",
        { Application: { Binding: Binding.OwnBinder, Hosting: Hosting.MinimalApi } } => "a type that binds itself from the HttpContext",
        _ when ChangesHiddenValue(request) => "a Blazor model that changes its value",
        _ => null,
    };

    private static bool OldCallsRefuse(RequestCell request, params Spelling[] refused) =>
        !request.Application.IsRecommended && refused.Contains(request.Spelling);

    private static bool IsNeverRefused(RequestCell request) =>
        request.Endpoint.RefusesNothing && !HidesArguments(request) && request.Application is not { Binding: Binding.OwnBinder, Hosting: Hosting.MinimalApi };

    // Without [ApiController], MVC calls the handler with no model then.
    private static bool HasOddBody(RequestCell request) =>
        request.Endpoint.Placeholder.Contains("body:", StringComparison.Ordinal)
        && (request.Carrier is Carrier.JsonWithTrailingComma or Carrier.JsonWithComment or Carrier.Utf16Json
            || request.Endpoint.Kind is Kind.NumberList
            || request.Carrier.IsForm()
            || request.Rival.IsForm());

    private static bool HidesArguments(RequestCell request) => request.Application.Hosting is Hosting.Blazor;

    private static bool ChangesHiddenValue(RequestCell request) => HidesArguments(request) && request.Application.Binding is Binding.LoweringSetter;
}
