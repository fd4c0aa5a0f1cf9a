using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Its form runs in a transaction.</summary>
[Locked("stock", Methods = ["POST"]), Fenced]
[IgnoreAntiforgeryToken]
public sealed class StockModel : PageModel
{
    public void OnPost() => ViewData.Clear();
}
