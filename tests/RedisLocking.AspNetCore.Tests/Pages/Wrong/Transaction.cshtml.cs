using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages.Wrong;

/// <summary>An invalid page: <c>[Fenced]</c> has no effect on a handler method.</summary>
public sealed class TransactionModel : PageModel
{
    [Fenced]
    public void OnPost() => ViewData.Clear();
}
