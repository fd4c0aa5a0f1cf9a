using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Endpoints;

[Tier.System, CpuIntensive]
public sealed class PageTests
{
    [Theory]
    [InlineData("[{|RL0007:DisableLocking|}] public void OnGet() { } public void OnPost() { }")]
    [InlineData("""[{|RL0007:Locked("a")|}] public void OnPostAsync() { }""")]
    [InlineData("""[{|RL0009:Locked("a")|}, NonHandler] public void OnPost() { }""")]
    [InlineData("""[{|RL0009:Locked("a")|}] public void Post() { }""")]
    public Task Lock_attribute_on_a_page_method_is_reported(string members) => Verify.DiagnosticsAsync(CreatePage("", members));

    [Theory]
    [InlineData("""[{|RL0006:Locked("edit:{id}")|}]""")]
    [InlineData("""[{|RL0006:Locked("edit:{id}", Methods = ["POST", "get"])|}]""")]
    [InlineData("""[Locked("edit:{id}", Methods = ["POST"])]""")]
    [InlineData("""[Locked("edit:{form:id}")]""")]
    public Task Page_lock_is_reported_only_if_it_also_applies_to_GET(string attribute) =>
        Verify.DiagnosticsAsync(CreatePage(attribute, "public void OnGet() { } public void OnPostAsync() { }"));

    [Fact]
    public Task Locked_page_with_only_GET_handlers_is_not_reported() =>
        Verify.DiagnosticsAsync(CreatePage("""[Locked("report")]""", "public void OnGetAsync() { }"));

    private static string CreatePage(string attribute, string members) =>
        $$"""
        {{attribute}}
        public sealed class EditModel : Microsoft.AspNetCore.Mvc.RazorPages.PageModel
        {
            {{members}}
        }
        """.TrimStart('\n').Replace("NonHandler", "Microsoft.AspNetCore.Mvc.RazorPages.NonHandler", StringComparison.Ordinal);
}
