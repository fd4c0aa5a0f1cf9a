using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Templates;

[Tier.Unit]
public sealed class InvalidTemplateTests
{
    [Theory]
    [InlineData("order:{id", "has a '{' at index 6 that is not closed")]
    [InlineData("order:{id|lowercase}", "has the unknown modifier 'lowercase' in {id|lowercase} at index 6; the modifiers are lower, upper, trim, hash")]
    [InlineData("{a}{b}", "has no separator before the placeholder at index 3")]
    [InlineData("order:{ id }", "has the placeholder { id } at index 6, whose path is invalid")]
    [InlineData("", "is empty")]
    [InlineData("order:}", "has a '}' at index 6 without a matching '{'")]
    [InlineData("order:{id|default:}", "has an invalid default value")]
    public async Task Invalid_template_is_reported_with_the_message_of_the_parser(string template, string expectedMessage)
    {
        var messages = await Verify.DiagnosticsAsync($"[Locked({{|RL0001:\"{template}\"|}})] public sealed record Any : IRequest;");

        messages.ShouldHaveSingleItem().ShouldStartWith($"The lock template '{template}' {expectedMessage}");
        Should.Throw<FormatException>(() => LockTemplate.Parse(template)).Message.ShouldBe(messages[0]);
    }

    [Fact]
    public Task Default_value_is_accepted_in_a_lock_name_but_reported_in_an_idempotency_key() => Verify.DiagnosticsAsync(
        """
        [Locked("tenant:{TenantId|default:none}")] public sealed record Create(int? TenantId) : IRequest;

        public static class Endpoints
        {
            public static void Map(WebApplication app) =>
                app.MapPost("/", [Locked("{header:X-Tenant|default:main}"), Idempotent(Key = {|RL0001:"{header:X-Key|default:none}"|})] () => 1);
        }
        """);

    [Fact]
    public Task Invalid_template_is_reported_in_attributes_conventions_and_Parse_calls() => Verify.DiagnosticsAsync(
        """
        public static class Places
        {
            private const string Broken = "order:{id";

            public static void Map(WebApplication app, LockPolicy policy)
            {
                app.MapPost("/{id}", [Locked({|RL0001:Broken|})] (string id) => id);
                app.MapPost("/{id}", (string id) => id).RequireLock("order:{id}", {|RL0001:"order:" + "{"|});
                app.MapPost("/{id}", (string id) => id).RequireLock({|RL0001:Broken|}, policy);
                app.MapPost("/{id}", (string id) => id).RequireLock(new LockedAttribute({|RL0001:"}"|}));
                app.MapPost("/{id}", (string id) => id).RequireLock(templates: ["a", {|RL0001:"{"|}]);
                _ = LockTemplate.Parse({|RL0001:"{}"|});
                app.MapPost("/{id}", Pay);

                [Locked({|RL0001:"{id"|})]
                static string Pay(string id) => id;
            }

            [Locked("one", {|RL0001:@"two:{"|}, Policy = "patient")]
            public static void Run() { }
        }
        """);

    [Fact]
    public Task Variables_and_strings_that_are_not_templates_are_not_reported() => Verify.DiagnosticsAsync(
        """
        public static class Places
        {
            public static void Map(WebApplication app, string template, string[] templates)
            {
                app.MapPost("/{id}", (string id) => id).RequireLock(template);
                app.MapPost("/{id}", (string id) => id).RequireLock(templates);
                app.MapPost("/{id}", (string id) => id).RequireLock($"{template}:{{id}}");
                _ = LockTemplate.TryParse("{", out _);
                _ = LockTemplate.Parse(template);
                RequireLock("{");
                _ = int.Parse("{");
            }

            [Locked(Policy = "{")]
            public static void RequireLock(string name) { }
        }
        """);
}
