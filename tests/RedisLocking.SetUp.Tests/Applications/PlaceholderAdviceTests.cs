using System.Globalization;
using System.Text.RegularExpressions;

namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>
/// Verifies that the analyzer and the startup error suggest the same placeholder, and that an application with that placeholder acquires the right lock.
/// </summary>
[Tier.System, Extended]
public sealed partial class PlaceholderAdviceTests
{
    // Each value that a test intends to lock is " Ada ". The handler calls an endpoint that returns 409 only while the lock "a:ada" is held.
    private static readonly Application Shop = new()
    {
        Directives = "using System.Text.Json.Serialization; using MediatR; using Microsoft.AspNetCore.Mvc;",
        Builder = "builder.AddRedisLocks();",
        Provider = ".AddInMemoryLocking()",
        Pipeline = """app.MapPost("/probe", [Locked("a:ada")] () => { });""",
        Content = """System.Net.Http.Json.JsonContent.Create(new { email = " Ada ", alias = " Ada ", address = new { city = " Ada " } })""",
        Types = """
            public record Address(string City);
            public record User(string Email, [property: JsonPropertyName("alias")] string Nickname, Address Address)
            {
                [JsonIgnore] public string Secret { get; set; }
            }
            public static class Probe
            {
                public static async Task Run() { Work.Runs++; Work.Duplicate = (int)(await Work.Http.PostAsync("/probe", null)).StatusCode; }
            }
            """,
    };

    [Theory]
    [InlineData("body:email")]
    [InlineData("body:address.city")]
    [InlineData("adress..city")]
    [InlineData("email:alpha")]
    public Task Suggestion_for_a_message_acquires_the_lock_with_the_modifiers(string path) => VerifySuggestionAsync(CreateMessage, path);

    [Theory]
    [InlineData("user.Email")]
    [InlineData("Alias")]
    [InlineData("body:user.Address.City")]
    [InlineData("body:address..city")]
    [InlineData("emial")]
    [InlineData("nane")]
    [InlineData("name:alpha")]
    public Task Suggestion_for_an_endpoint_acquires_the_lock_with_the_modifiers(string path) => VerifySuggestionAsync(CreateEndpoint, path);

    [Fact]
    public Task Suggestion_for_an_action_omits_the_name_of_the_body_parameter() => VerifySuggestionAsync(CreateAction, "user.Email");

    [Theory]
    [InlineData("header:Tenant")]
    [InlineData("body:address")]
    public Task Nothing_is_suggested_for_a_message_without_a_matching_value(string path) => VerifyNoSuggestionAsync(CreateMessage, path);

    [Theory]
    [InlineData("user.Phone")]
    [InlineData("user.Secret")]
    [InlineData("user.Nickname")]
    [InlineData("address")]
    public Task Nothing_is_suggested_for_an_endpoint_without_a_matching_value(string path) => VerifyNoSuggestionAsync(CreateEndpoint, path);

    [Fact]
    public async Task Suggestion_for_an_optional_placeholder_includes_its_name_in_OptionalValues()
    {
        await CreateMessage("""[Locked("a:{body:email|trim|lower}", OptionalValues = ["body:email"])]""")
            .ShouldNotStartAsync("""Write {Email|trim|lower}, and "Email" in OptionalValues""");

        await CreateMessage("""[Locked("a:{Email|trim|lower}", OptionalValues = ["Email"])]""").ShouldBeLockedAsync();
    }

    private static async Task VerifySuggestionAsync(Func<string, Application> create, string path)
    {
        var (startupError, diagnostic) = await GetErrorsAsync(create, path);

        var suggestion = Suggestion().Matches(startupError).ShouldHaveSingleItem(startupError).Groups["placeholder"].Value;
        diagnostic.ShouldEndWith($"write {suggestion}");
        await create($"""[Locked("a:{suggestion}")]""").ShouldBeLockedAsync();
    }

    private static async Task VerifyNoSuggestionAsync(Func<string, Application> create, string path)
    {
        var (startupError, diagnostic) = await GetErrorsAsync(create, path);

        startupError.ShouldNotMatch(Suggestion().ToString());
        diagnostic.ShouldNotMatch(Suggestion().ToString());
    }

    private static async Task<(string StartupError, string Diagnostic)> GetErrorsAsync(Func<string, Application> create, string path)
    {
        var application = create($$"""[Locked("a:{{{path}}|trim|lower}")]""");
        var startupError = (await application.RunAsync()).Split('\n')[^1];
        startupError.ShouldStartWith("no start: ");
        var diagnostic = (await application.GetDiagnosticsAsync()).Where(diagnostic => diagnostic.Id == "RL0002").ShouldHaveSingleItem();
        return (startupError, diagnostic.GetMessage(CultureInfo.InvariantCulture));
    }

    private static Application CreateEndpoint(string attribute) => Shop with
    {
        Pipeline = $$"""{{Shop.Pipeline}} app.MapPost("/{name=Ada}", {{attribute}} (string name, User user) => Probe.Run());""",
    };

    private static Application CreateAction(string attribute) => Shop with
    {
        Services = ".AddControllers()",
        Pipeline = $"{Shop.Pipeline} app.MapControllers();",
        Types = $$"""
            {{Shop.Types}}
            public class Users : ControllerBase { [HttpPost("/")] {{attribute}} public Task Register([FromBody] User user) => Probe.Run(); }
            """,
    };

    private static Application CreateMessage(string attribute) => Shop with
    {
        Services = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Register>())",
        Pipeline = $"""{Shop.Pipeline} app.MapPost("/", (Register request, ISender sender) => sender.Send(request));""",
        Types = $$"""
            {{Shop.Types}}
            {{attribute}} public record Register(string Email, Address Address) : IRequest;
            public class Handler : IRequestHandler<Register> { public Task Handle(Register request, CancellationToken ct) => Probe.Run(); }
            """,
    };

    [GeneratedRegex(@"([Ww]rite|[Uu]se) (?<placeholder>\{[^}]*\})", RegexOptions.ExplicitCapture)]
    private static partial Regex Suggestion();
}
