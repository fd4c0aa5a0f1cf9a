using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Like a scaffolded Edit page, it reads the movie ID from the query string for GET, and from the form for POST. Tests add its lock.</summary>
[IgnoreAntiforgeryToken]
public sealed class MovieModel : PageModel
{
    [BindProperty]
    public Film Movie { get; set; } = new();

    public string Text { get; private set; } = "not saved";

    public void OnGet(int? id) => Text = $"shown {id}";

    public void OnPost() => Text = $"saved {Movie.Id}";

    public sealed class Film
    {
        public int Id { get; set; }

        public string? Title { get; set; }
    }
}
