using Microsoft.AspNetCore.Mvc.RazorPages;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Pages.Wrong;

/// <summary>Wants one of its methods to be fenced by an attribute that cannot work there.</summary>
public sealed class TransactionModel : PageModel
{
    [Fenced]
    public void OnPost() => ViewData.Clear();
}
