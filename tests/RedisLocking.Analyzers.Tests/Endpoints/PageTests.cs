using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Endpoints;

[Tier.Unit]
public sealed class PageTests
{
    [Theory]
    [InlineData("[{|RL0007:DisableLocking|}] public void OnGet() { } public void OnPost() { }")]
    [InlineData("""[{|RL0007:Locked("a")|}] public void OnPostAsync() { }""")]
    [InlineData("""[{|RL0009:Locked("a")|}, NonHandler] public void OnPost() { }""")]
    [InlineData("""[{|RL0009:Locked("a")|}] public void Post() { }""")]
    public Task A_lock_attribute_on_a_handler_is_reported(string members) => Verify.FoundAsync(Page("", members));

    [Theory]
    [InlineData("""[{|RL0006:Locked("edit:{id}")|}]""")]
    [InlineData("""[{|RL0006:Locked("edit:{id}", Methods = ["POST", "get"])|}]""")]
    [InlineData("""[Locked("edit:{id}", Methods = ["POST"])]""")]
    [InlineData("""[Locked("edit:{form:id}")]""")]
    public Task A_page_that_is_shown_under_the_lock_of_its_form_is_a_hint(string attribute) =>
        Verify.FoundAsync(Page(attribute, "public void OnGet() { } public void OnPostAsync() { }"));

    [Fact]
    public Task A_page_of_nothing_but_GETs_is_locked_on_purpose() => Verify.FoundAsync(Page("""[Locked("report")]""", "public void OnGetAsync() { }"));

    private static string Page(string attribute, string members) =>
        $$"""
        {{attribute}}
        public sealed class EditModel : Microsoft.AspNetCore.Mvc.RazorPages.PageModel
        {
            {{members}}
        }
        """.TrimStart('\n').Replace("NonHandler", "Microsoft.AspNetCore.Mvc.RazorPages.NonHandler", StringComparison.Ordinal);
}
